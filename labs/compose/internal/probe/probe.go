// Package probe translates the usual curl, wget and nc commands into requests for a small Go program. That program runs
// health checks and commands on simulated machines that have no image.
package probe

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"
)

//go:embed _program/main.go
var source string

// Source returns the text of the program's only file.
func Source() []byte { return []byte(source) }

// A Request is one HTTP request, or one TCP connection.
type Request struct {
	Address string // HOST:PORT of a connection; the fields of HTTP are then unused

	URL, Method, Body string
	Headers           []string // "Name: value"
	Match             string   // a regular expression that the response must contain
	Fail              bool     // a status of 400 or more is an error
	Follow            bool     // redirects are followed
	Insecure          bool     // the server's certificate is not verified

	Timeout time.Duration // 0 means none

	printsBody bool
}

// Args returns the command line with which the program sends the request.
func (r Request) Args() []string {
	text, _ := json.Marshal(r) // every field can be encoded
	return []string{"probe", string(text)}
}

// An option is one option of a tool.
type option struct {
	names    string // separated by spaces
	hasValue bool
	apply    func(r *Request, value string) error // nil if the option makes no difference
}

func flag(names string, set func(*Request)) option {
	return option{names: names, apply: func(r *Request, _ string) error { set(r); return nil }}
}

func text(names string, set func(*Request, string)) option {
	return option{names, true, func(r *Request, value string) error { set(r, value); return nil }}
}

func timeout(names string) option {
	return option{names, true, func(r *Request, value string) error {
		seconds, err := strconv.ParseFloat(value, 64)
		r.Timeout = time.Duration(seconds * float64(time.Second))
		return err
	}}
}

func body(names string) option {
	return option{names, true, func(r *Request, value string) error {
		if strings.HasPrefix(value, "@") || r.Body != "" {
			return errors.New("the data must be given once, as text")
		}
		r.Method, r.Body = cmp.Or(r.Method, "POST"), value
		return nil
	}}
}

func addHeader(r *Request, header string) { r.Headers = append(r.Headers, header) }
func setOutput(r *Request, file string)   { r.printsBody = file == "-" }
func setHead(r *Request)                  { r.Method, r.printsBody = "HEAD", false }
func setInsecure(r *Request)              { r.Insecure = true }

// toolNamed returns the defaults and the options of a tool. The options are nil if the tool is unknown.
func toolNamed(name string) (Request, []option) {
	switch name {
	case "curl":
		return Request{printsBody: true}, []option{
			flag("-f --fail --fail-with-body", func(r *Request) { r.Fail = true }),
			flag("-L --location", func(r *Request) { r.Follow = true }),
			flag("-k --insecure", setInsecure), flag("-I --head", setHead),
			text("-X --request", func(r *Request, method string) { r.Method = method }),
			text("-H --header", addHeader), text("-o --output", setOutput),
			body("-d --data --data-raw --data-binary"), timeout("-m --max-time"),
			{names: "-s --silent -S --show-error -v --verbose -4 --ipv4 --no-progress-meter"},
			{names: "--connect-timeout --noproxy", hasValue: true},
		}
	case "wget":
		return Request{Fail: true, Follow: true}, []option{
			flag("--spider", setHead), flag("--no-check-certificate", setInsecure),
			text("--header", addHeader), text("-O --output-document", setOutput),
			body("--post-data"), timeout("-T --timeout"),
			{names: "-q --quiet -nv --no-verbose -S --server-response -4 --no-proxy"},
			{names: "-t --tries -Y --proxy", hasValue: true},
		}
	case "nc":
		return Request{}, []option{timeout("-w"), {names: "-z -v -n -4"}}
	}
	return Request{}, nil
}

// IsTool reports whether [Parse] knows a program.
func IsTool(program string) bool {
	_, options := toolNamed(path.Base(program))
	return options != nil
}

// Parse translates a command. grep is a command that filters its output, or nil.
func Parse(command, grep []string) (Request, error) {
	tool := path.Base(command[0])
	r, options := toolNamed(tool)
	operands, err := r.readOptions(options, command[1:])
	switch {
	case err != nil:
		return r, fmt.Errorf("%s: %w", tool, err)
	case tool == "nc" && len(operands) == 2:
		r.Address = net.JoinHostPort(operands[0], operands[1])
	case tool == "nc" || len(operands) != 1:
		return r, fmt.Errorf("%s needs exactly one address", tool)
	case strings.Contains(operands[0], "://"):
		r.URL = operands[0]
	default:
		r.URL = "http://" + operands[0]
	}
	if grep != nil {
		err = r.readGrep(grep)
	}
	return r, err
}

// readOptions applies the options among the words, and returns the other words.
func (r *Request) readOptions(options []option, words []string) (operands []string, err error) {
	for len(words) > 0 {
		word := words[0]
		if words = words[1:]; len(word) < 2 || word[0] != '-' {
			operands = append(operands, word)
			continue
		}
		name, rest, _ := strings.Cut(word, "=")
		o, known := findOption(options, name)
		if short := word[1] != '-'; short && (!known || rest != "") { // as in -sf or -O-
			name, rest = word[:2], word[2:]
			o, known = findOption(options, name)
		}
		switch {
		case !known:
			return nil, fmt.Errorf("lab does not know the option %s", name)
		case !o.hasValue && rest != "":
			words = append([]string{"-" + rest}, words...)
		case o.hasValue && rest == "" && len(words) == 0:
			return nil, fmt.Errorf("the option %s needs a value", name)
		case o.hasValue && rest == "":
			rest, words = words[0], words[1:]
		}
		if o.apply == nil {
			continue
		}
		if err := o.apply(r, rest); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return operands, nil
}

func findOption(options []option, name string) (option, bool) {
	for _, o := range options {
		if strings.Contains(" "+o.names+" ", " "+name+" ") {
			return o, true
		}
	}
	return option{}, false
}

// readGrep sets Match from a grep command that looks for plain text.
func (r *Request) readGrep(words []string) error {
	prefix := ""
	options := []option{{names: "-q --quiet -s -F"}, flag("-i", func(*Request) { prefix = "(?i)" })}
	operands, err := r.readOptions(options, words[1:])
	if err != nil || words[0] != "grep" || !r.printsBody {
		return errors.New("the only filter that lab knows is grep TEXT, on the body of a response")
	}
	if len(operands) != 1 || strings.ContainsAny(operands[0], `\.*[^$`) {
		return errors.New("grep needs one pattern, without special characters")
	}
	r.Match = prefix + regexp.QuoteMeta(operands[0])
	return nil
}
