package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log"
	"maps"
	"math/rand"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// A Body is the content of a message. It has a "type". A request has a "msg_id", and its reply has that number as
// "in_reply_to".
type Body = map[string]any

// A Message is one line of standard input or output.
type Message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body Body   `json:"body"`
}

// An Error is an error reply. Every code other than Timeout and Crash is definite: the request has not taken effect and
// never will.
type Error struct {
	Code int
	Text string
}

func (e *Error) Error() string { return fmt.Sprintf("error %d: %s", e.Code, e.Text) }

const (
	Timeout      = 0  // the request may have taken effect
	NotSupported = 10 // the type of the request is unknown
	Unavailable  = 11 // the request cannot be served now
	Malformed    = 12
	Crash        = 13 // the request may have taken effect
	Abort        = 14
	KeyNotFound  = 20
	KeyExists    = 21
	Precondition = 22 // a compare-and-set found another value
	TxnConflict  = 30
)

// A Node exchanges messages on standard input and output.
type Node struct {
	ID    string   // such as "n1"; set by init
	All   []string // all nodes, in the same order on every node
	Peers []string // all nodes except this one
	Ready func()   // called once after init, in its own goroutine; may be nil

	handlers map[string]func(Message) (Body, error)

	mu     sync.Mutex // guards the fields below
	out    *bufio.Writer
	lastID int               // starts at random, because replies to a killed process reach its successor
	calls  map[int]chan Body // by msg_id, the calls that wait for a reply
}

// NewNode returns a node that handles only init.
func NewNode() *Node {
	return &Node{handlers: map[string]func(Message) (Body, error){}, out: bufio.NewWriter(os.Stdout), lastID: rand.Intn(1 << 30), calls: map[int]chan Body{}}
}

// Handle registers the handler of a message type. f returns the reply, an error, or nil and nil for no reply.
func (n *Node) Handle(kind string, f func(Message) (Body, error)) { n.handlers[kind] = f }

// Run reads messages until standard input is closed. Handlers run concurrently, each in its own goroutine.
func (n *Node) Run() {
	in := bufio.NewReader(os.Stdin)
	var busy sync.WaitGroup
	idle := make(chan Message) // finished goroutines are reused, because their stacks have already grown
	defer busy.Wait()
	for {
		line, err := in.ReadBytes('\n')
		if err != nil {
			return // lab has closed the pipe
		}
		m, err := read(line)
		if err != nil {
			log.Printf("not a message: %v: %.200q", err, line)
			continue
		}
		if reply, ok := m.Body["in_reply_to"]; ok {
			n.mu.Lock()
			waits := n.calls[number(reply)]
			delete(n.calls, number(reply))
			n.mu.Unlock()
			if waits != nil { // otherwise the call has timed out
				waits <- m.Body
			}
			continue
		}
		if m.Body["type"] == "init" {
			n.init(m)
			continue
		}
		busy.Add(1)
		select {
		case idle <- m:
		default:
			go func() {
				for ; ; m = <-idle {
					n.handle(m)
					busy.Done()
				}
			}()
		}
	}
}

// read parses a line. Decoding the body into an any is faster than decoding it into a map.
func read(line []byte) (Message, error) {
	var m struct {
		Src, Dest string
		Body      any
	}
	err := json.Unmarshal(line, &m)
	body, _ := m.Body.(Body)
	return Message{m.Src, m.Dest, body}, err
}

func (n *Node) init(m Message) {
	n.ID, _ = m.Body["node_id"].(string)
	ids, _ := m.Body["node_ids"].([]any)
	for _, id := range ids {
		n.All = append(n.All, id.(string))
		if id != n.ID {
			n.Peers = append(n.Peers, id.(string))
		}
	}
	n.Reply(m, Body{"type": "init_ok"})
	if n.Ready != nil {
		go n.Ready()
	}
}

func (n *Node) handle(m Message) {
	kind, _ := m.Body["type"].(string)
	f := n.handlers[kind]
	if f == nil {
		fmt.Fprintln(os.Stderr, "unhandled message type:", kind) // lab reports this line
		n.Reply(m, Body{"type": "error", "code": NotSupported, "text": "this node does not know " + kind})
		return
	}
	reply, err := f(m)
	if e := (*Error)(nil); errors.As(err, &e) {
		reply = Body{"type": "error", "code": e.Code, "text": e.Text}
	} else if err != nil {
		reply = Body{"type": "error", "code": Crash, "text": err.Error()}
	}
	if reply != nil {
		n.Reply(m, reply)
	}
}

// Reply replies to a message. It does nothing if the message has no msg_id.
func (n *Node) Reply(to Message, body Body) {
	if id, ok := to.Body["msg_id"]; ok {
		n.Send(to.Src, with(body, "in_reply_to", id))
	}
}

// Send sends a message and does not wait for a reply. The message may be lost, delayed or duplicated.
func (n *Node) Send(dest string, body Body) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.write(dest, body)
}

func (n *Node) write(dest string, body Body) {
	line, err := json.Marshal(Message{Src: n.ID, Dest: dest, Body: body})
	if err != nil {
		log.Fatalf("encode a message as JSON: %v", err)
	}
	n.out.Write(append(line, '\n'))
	if err := n.out.Flush(); err != nil {
		os.Exit(0) // lab has closed the pipe
	}
}

// Call sends a request to a node or a service, and returns the reply. The error is an *Error: an error reply, or Timeout if
// no reply arrives within wait.
func (n *Node) Call(dest string, body Body, wait time.Duration) (Body, error) {
	answer := make(chan Body, 1)
	n.mu.Lock()
	n.lastID++
	id := n.lastID
	n.calls[id] = answer
	n.write(dest, with(body, "msg_id", id))
	n.mu.Unlock()
	select {
	case reply := <-answer:
		if reply["type"] == "error" {
			text, _ := reply["text"].(string)
			return nil, &Error{number(reply["code"]), text}
		}
		return reply, nil
	case <-time.After(wait):
		n.mu.Lock()
		delete(n.calls, id)
		n.mu.Unlock()
		return nil, &Error{Timeout, dest + " did not answer"}
	}
}

// with returns a copy of a body in which one field is set.
func with(body Body, name string, value any) Body {
	body = maps.Clone(body)
	body[name] = value
	return body
}

// number converts a field of a body to an int. JSON decodes every number as a float64.
func number(v any) int {
	f, _ := v.(float64)
	return int(f)
}

// A Log is a file of JSON lines in the node's working directory, which is private to the node and survives a restart.
// Each line starts with a checksum.
type Log struct {
	mu   sync.Mutex
	file *os.File
}

// OpenLog opens or creates a file, and returns its lines. After a power loss the end of the file may be truncated, or hold
// zeros or garbage. That part is dropped.
func OpenLog(name string) (*Log, []Body) {
	text, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		log.Fatal(err)
	}
	var all []Body
	whole := 0
	for rest := text; ; {
		line, after, ended := bytes.Cut(rest, []byte("\n"))
		var b Body
		if !ended || json.Unmarshal(withoutLogChecksum(line), &b) != nil {
			break
		}
		all, whole, rest = append(all, b), whole+len(line)+1, after
	}
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
	if err == nil {
		err = file.Truncate(int64(whole))
	}
	if err == nil {
		_, err = file.Seek(int64(whole), 0)
	}
	if err == nil {
		err = file.Sync() // a killed process may have left lines that are not durable yet
	}
	if err == nil {
		err = syncFolderOf(name)
	}
	if err != nil {
		log.Fatal(err)
	}
	return &Log{file: file}, all
}

// logChecksum returns the prefix of a line in a Log. Without it, garbage inside a JSON string would go unnoticed.
func logChecksum(text []byte) []byte { return fmt.Appendf(nil, "%08x ", crc32.ChecksumIEEE(text)) }

// withoutLogChecksum removes a correct checksum. A line with a wrong one stays as it is, and so is not valid JSON.
func withoutLogChecksum(line []byte) []byte {
	_, text, _ := bytes.Cut(line, []byte(" "))
	return bytes.TrimPrefix(line, logChecksum(text))
}

// syncFolderOf makes the names in a file's folder durable. Call it after creating, renaming or removing the file:
// syncing a file makes its contents durable, but not its name.
func syncFolderOf(name string) error {
	dir, err := os.Open(filepath.Dir(name))
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

// Append writes one line for each body, and returns when the lines are durable.
func (l *Log) Append(lines ...Body) {
	var text []byte
	for _, b := range lines {
		line, err := json.Marshal(b)
		if err != nil {
			log.Fatalf("encode a log line as JSON: %v", err)
		}
		text = append(append(append(text, logChecksum(line)...), line...), '\n')
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, err := l.file.Write(text); err != nil {
		log.Fatal(err)
	}
	if err := l.file.Sync(); err != nil {
		log.Fatal(err)
	}
}
