package explain

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// storyOfLast cites only the last operation. named holds the keys and numbers of the reason.
func (s *script) storyOfLast(named ...string) Story {
	return tellIncident(s.trace(), incident{cited: []int{len(s.ops) - 1}, keys: named})
}

func transfer(from, to, amount int) string {
	return fmt.Sprintf(`{"type":"transfer","from":%d,"to":%d,"amount":%d}`, from, to, amount)
}

func TestWrongTotalLeadsToTheTransfersThatMakeUpTheDifference(t *testing.T) {
	play := func(first int) Story {
		s := &script{Recorder: trace.NewRecorder()}
		s.safePut(transfer(1, 0, 7)) // an earlier read saw it whole
		s.start("n1", `{"type":"read"}`)(`{"type":"balances","value":{"0":107,"1":93,"2":100}}`)
		for _, request := range []string{transfer(0, 1, 7), transfer(0, 2, 4)} {
			s.call("n1", request)
			s.write("n1", "log", `{"type":"debit","of":`+request+`}`, true)
		}
		s.start("n1", `{"type":"read"}`)(fmt.Sprintf(`{"type":"balances","value":{"0":%d,"1":93,"2":100}}`, first))
		return s.storyOfLast(fmt.Sprint(first+193), "300", "0", fmt.Sprint(first))
	}
	story := play(100)
	wantFinding(t, story, "comes to 293, which is 7 less than 300", "amount:7,from:0,to:1), which was in progress during the read", "one side")
	wantKeySteps(t, story, "a request, transfer: amount:7,from:0", "n1 writes to log", "a request, read")
	wantFinding(t, play(96), "11 less than 300", "amount:7,from:0,to:1", "amount:4,from:0,to:2")
	if story := play(57); hasFinding(story, "amount") {
		t.Errorf("no transfer explains a difference of 50: %+v", story.Findings)
	}
}

func TestReadOfOneValueOfATransactionIsPartial(t *testing.T) {
	for reply, partial := range map[string]bool{`[[11,21],[12]]`: true, `[[11,21],[12,22]]`: false, `[[11],[12]]`: false} {
		s := &script{Recorder: trace.NewRecorder()}
		appends := `{"type":"txn","ops":[{"key":"a","value":%d},{"key":"b","value":%d}]}`
		s.safePut(fmt.Sprintf(appends, 11, 12))
		s.safePut(fmt.Sprintf(appends, 21, 22))
		s.start("n1", `{"type":"txn","ops":[{"key":"a"},{"key":"b"}]}`)(`{"type":"ok","lists":` + reply + `}`)
		if story := s.storyOfLast(); hasFinding(story, "saw only a part", "has its 21 in a, but lacks its 22 in b") != partial {
			t.Errorf("the reply %s has the findings %+v", reply, story.Findings)
		}
	}
}

func TestReadOfAnOverwrittenValueLeadsToTheWriteThatItMissed(t *testing.T) {
	play := func(value int) Story {
		s := &script{Recorder: trace.NewRecorder()}
		for _, v := range []int{10, 20, 30, 40} {
			s.safePut(fmt.Sprintf(`{"type":"write","key":1,"value":%d}`, v))
		}
		s.safePut(`{"type":"write","key":2,"value":50}`)
		s.start("n3", `{"type":"read","key":1}`)(fmt.Sprintf(`{"type":"ok","value":%d}`, value))
		return s.storyOfLast("1")
	}
	story := play(10)
	wantFinding(t, story, "lacks the 20 of client c1's request", "It has the older 10 of client c0's request")
	wantFinding(t, story, "It had not received client c1's request")
	if story := play(40); hasFinding(story, "lacks") {
		t.Errorf("the read has the last value: %+v", story.Findings)
	}
}

func TestReadMissesACompareAndSetOnlyIfItExpectedTheValueRead(t *testing.T) {
	for old, missed := range map[int]bool{20: true, 7: false} {
		s := &script{Recorder: trace.NewRecorder()}
		s.safePut(`{"type":"write","key":1,"value":10}`)
		s.safePut(`{"type":"cas","key":1,"old":10,"new":20}`)
		s.safePut(fmt.Sprintf(`{"type":"cas","key":1,"old":%d,"new":30}`, old))
		s.start("n3", `{"type":"read","key":1}`)(`{"type":"ok","value":20}`)
		if story := s.storyOfLast("1"); hasFinding(story, "lacks the 30") != missed {
			t.Errorf("after a comparison with %d, the findings are %+v", old, story.Findings)
		}
	}
}

func TestReadOfACounterLacksNoValue(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(`{"type":"add","key":1,"value":10}`)
	s.safePut(`{"type":"add","key":1,"value":20}`)
	s.start("n1", `{"type":"read","key":1}`)(`{"type":"ok","value":31}`)
	if story := s.storyOfLast("1"); hasFinding(story, "lacks") {
		t.Errorf("the findings are %+v", story.Findings)
	}
}

func TestLongStoryKeepsItsKeyStepsWithinTheLimit(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	for stage := range 80 {
		request := fmt.Sprintf(`{"type":"stage%d","request":%s}`, stage, put)
		s.write("n1", "log", request, true)
		s.send("n1", "n2", request)
		s.write("n2", "log", request, true)
	}
	reply()
	s.safeGet("n1")
	story := s.story()
	if wantKeySteps(t, story, "a request, put", "write to log", "replies", "a request, get", "replies"); len(story.Steps) > maxSteps {
		t.Errorf("the story has %d steps", len(story.Steps))
	}
}

func TestStepQuotesTheRequestInALongBatchOfEncodedCommands(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	entry := func(request string) string { return fmt.Sprintf(`{"term":3,"command":%q}`, request) }
	others := strings.Repeat(entry(`{"type":"get","key":"k9"}`)+",", 12)
	reply := s.call("n1", put)
	s.do(nodes.ActionTimer, "n1", nodes.Action{})
	s.send("n1", "n2", `{"type":"append","entries":[`+others+entry(put)+","+others+`{}]}`)
	reply()
	s.safeGet("n1")
	wantSteps(t, s.storyOf(func(t *trace.Trace) {
		for i := range t.Events {
			if e := &t.Events[i]; e.Type == "append" {
				e.Text = e.Body[:trace.MaxText]
			}
		}
	}), "command:{type:put,session:s1,key:k1,value:v100}")
}

func TestTransferThatStartsAfterTheReplyWasSentExplainsNoTotal(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.call("n1", transfer(0, 1, 7))
	s.start("n1", `{"type":"read"}`)
	read, body := s.ops[1], json.RawMessage(`{"type":"balances","value":[93,100]}`)
	client := nodes.Request("c1", 1)
	sent := s.do(nodes.ActionSend, "n1", nodes.Action{Peer: client, Body: body})
	s.call("n1", transfer(1, 0, 7))
	s.do(nodes.ActionReceive, client, nodes.Action{Peer: "n1", Cause: sent})
	read.Return, read.Outcome, read.Out = s.now, history.OK, body
	s.Returned("c1", read)
	wantFinding(t, tellIncident(s.trace(), incident{cited: []int{1}, keys: []string{"193", "200"}}), "amount:7,from:0,to:1")
}

func TestTransactionsInArrayFormAreComparedKeyByKey(t *testing.T) {
	for reply, want := range map[string]string{
		`["r",1,[1,2]],["r",2,[1]]`:   "has its 2 in 1, but lacks its 2 in 2",
		`["r",1,[1]],["r",2,[1,2]]`:   "has its 2 in 2, but lacks its 2 in 1",
		`["r",1,[1,2]],["r",2,[1,2]]`: "",
	} {
		s := &script{Recorder: trace.NewRecorder()}
		s.safePut(`{"type":"txn","txn":[["append",1,1],["append",2,1]]}`)
		s.safePut(`{"type":"txn","txn":[["append",1,2],["append",2,2]]}`)
		s.start("n1", `{"type":"txn","txn":[["r",1,null],["r",2,null]]}`)(`{"type":"txn_ok","txn":[` + reply + `]}`)
		story := s.storyOfLast("1", "2", "9") // two equal values are no transfer that explains these numbers
		if hasFinding(story, "lacks", want) != (want != "") || hasFinding(story, "amount") {
			t.Errorf("the reply %s has the findings %+v", reply, story.Findings)
		}
	}
}

func TestReadLacksNoValueThatItCouldNotShow(t *testing.T) {
	const write = `{"type":"txn","ops":[{"key":"a","value":%d},{"key":"b","value":%d}]}`
	for name, test := range map[string]struct {
		a, b           int // of the second write
		request, reply string
	}{
		"a scan that ends before the key": {21, 22, `{"type":"scan","spans":[{"key":"a"},{"key":"b"}],"limit":1}`,
			`{"type":"ok","page":[{"key":"a","list":[11,21]}]}`},
		"a read after the own write": {21, 22, `{"type":"txn","ops":[{"key":"a"},{"key":"b","value":32},{"key":"b"}]}`,
			`{"type":"ok","values":[21,32]}`},
		"one value in two keys": {21, 21, `{"type":"txn","ops":[{"key":"a"}]}`, `{"type":"ok","values":[21]}`},
	} {
		s := &script{Recorder: trace.NewRecorder()}
		s.safePut(fmt.Sprintf(write, 11, 12))
		s.start("n1", `{"type":"txn","ops":[{"key":"a"},{"key":"b"}]}`)(`{"type":"ok","values":[11,12]}`)
		s.start("n1", `{"type":"scan","spans":[{"key":"b"}]}`)(`{"type":"ok","page":[{"key":"b","list":[12]}]}`)
		s.safePut(fmt.Sprintf(write, test.a, test.b))
		s.start("n1", test.request)(test.reply)
		if story := s.storyOfLast(); hasFinding(story, "lacks") {
			t.Errorf("%s: the findings are %+v", name, story.Findings)
		}
	}
}

func TestRetryIsNoFindingIfAListHasItsValueOnce(t *testing.T) {
	const request = `{"type":"append","key":"k1","value":20}`
	for value, want := range map[string]bool{`[10,20]`: false, `[10,20,20]`: true, `20`: true} {
		s := &script{Recorder: trace.NewRecorder()}
		reply := s.call("n3", request)
		for range 2 {
			s.do(nodes.ActionTimer, "n3", nodes.Action{})
			s.send("n3", "n1", `{"type":"forward","request":`+request+`}`)
			s.write("n1", "log", request, true)
		}
		reply()
		s.start("n1", get)(`{"type":"ok","value":` + value + `}`)
		if story := s.story(); hasFinding(story, "twice") != want {
			t.Errorf("after a read of %s, the findings are %+v", value, story.Findings)
		}
	}
}

func TestSerialTransactionsHaveNoBadRead(t *testing.T) {
	for _, write := range []string{"append", "w"} {
		s, random := &script{Recorder: trace.NewRecorder()}, rand.New(rand.NewPCG(1, 1))
		stored := map[int][]int{}
		for range 150 {
			var asked, done [][]any
			for range 1 + random.IntN(4) {
				key := random.IntN(6)
				step, list := []any{"r", key, nil}, stored[key]
				switch {
				case random.IntN(2) == 0:
					step, stored[key] = []any{write, key, len(list) + 1}, append(list, len(list)+1)
					done = append(done, step)
				case write == "w" && list != nil:
					done = append(done, []any{"r", key, len(list)})
				default:
					done = append(done, []any{"r", key, list})
				}
				asked = append(asked, step)
			}
			request, _ := json.Marshal(map[string]any{"type": "txn", "txn": asked})
			reply, _ := json.Marshal(map[string]any{"type": "txn_ok", "txn": done})
			s.start("n1", string(request))(string(reply))
		}
		slice := emptySlice(s.trace())
		for _, op := range slice.index.ops {
			if slice.badRead = slice.wrongValues(op, nil); slice.badRead != nil {
				t.Fatal(slice.readOfWrites().text)
			}
		}
	}
}
