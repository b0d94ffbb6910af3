package usage

import (
	"slices"
	"strings"
)

// synonyms maps the words that users know from Jepsen, Maelstrom and other tools to the words of lab. They are only
// suggested, never accepted. The first entry that matches and that the command offers is suggested.
var synonyms = []struct {
	what  string // the kind of name, as passed to Unknown
	meant string // a name, optionally followed by ":FORM" or " VALUE"
	typed string // words, separated by spaces
}{
	{"command", "check", "analyze analyse verify"},
	{"command", "list", "ls show"},
	{"command", "shrink", "minimize reduce"},
	{"command", "replay", "rerun reproduce repro"},
	{"command", "up", "start"},
	{"command", "down", "stop"},

	{"lab", "settlement", "ledger payments bank"},
	{"lab", "multi-master", "oltp store database db"},
	{"lab", "queue", "fifo"},
	{"lab", "lin-kv", "kv register cas-register"},
	{"lab", "txn-list-append", "append list-append elle"},
	{"lab", "txn-rw-register", "wr rw-register"},
	{"lab", "g-set", "set"},
	{"lab", "postgres", "pg postgresql"},

	{"list", "faults", "nemesis nemeses"},
	{"list", "labs", "guarantees promises"},
	{"list", "checkers", "models"},

	{"flag", "on docker", "docker container containers"},
	{"flag", "on process", "process processes"},
	{"flag", "on sim", "sim simulate simulator"},
	{"flag", "on", "runtime"},
	{"flag", "time", "time-limit duration"},
	{"flag", "time-limit", "time duration"},
	{"flag", "clients", "concurrency threads"},
	{"flag", "concurrency", "clients threads"},
	{"flag", "seeds", "test-count count runs iterations"},
	{"flag", "test-count", "seeds count runs iterations"},
	{"flag", "nodes", "node-count replicas n"},
	{"flag", "nemesis", "fault faults nemeses"},
	{"flag", "plan", "nemesis-interval schedule"},
	{"flag", "calm", "recovery-time"},
	{"flag", "jobs", "parallel j"},
	{"flag", "format json", "json"},
	{"flag", "format junit", "junit"},
	{"flag", "store", "out output"},
	{"flag", "print-plan", "dry-run"},

	{"fault", "partition", "network split-brain netsplit"},
	{"fault", "partition:halves", "partition-halves partition-random-halves partition-majority majority"},
	{"fault", "partition:one-node", "partition-one partition-random-node isolate"},
	{"fault", "partition:majorities-ring", "partition-majorities-ring partition-ring majorities-ring ring"},
	{"fault", "partition:bridge", "partition-bridge bridge"},
	{"fault", "kill", "crash restart stop node-start-stopper"},
	{"fault", "kill:all", "kill-all"},
	{"fault", "pause", "hammer-time sigstop freeze"},
	{"fault", "clock", "skew time"},
	{"fault", "clock:jump", "clock-bump bump-clock bump"},
	{"fault", "clock:strobe", "clock-strobe strobe-clock strobe"},
	{"fault", "loss", "packet packet-loss drop flaky"},
	{"fault", "slow", "delay latency"},
	{"fault", "disk", "file-corruption corrupt-file"},
	{"fault", "disk:bit-flip", "bitflip bit-flip"},
	{"fault", "disk:truncate", "truncate truncate-file"},
	{"fault", "power-loss", "lazyfs lose-unfsynced-writes power"},
	{"fault", "membership", "member grow shrink join leave"},

	{"form of partition", "halves", "majority random-halves"},
	{"form of partition", "one-node", "one"},
}

// suggest returns what the user probably meant by an unknown name, or "". It tries a synonym, then a typo, and then
// each word of a fault such as "clock-skew".
func suggest(what, name string, names []string) string {
	name = strings.ToLower(name)
	for _, s := range synonyms {
		offered := strings.FieldsFunc(s.meant, func(r rune) bool { return r == ':' || r == ' ' })[0]
		if s.what == what && slices.Contains(strings.Fields(s.typed), name) && slices.Contains(names, offered) {
			return s.meant
		}
	}
	if near := Nearest(name, names); near != "" {
		return near
	}
	for word := range strings.SplitSeq(name, "-") {
		if what == "fault" && slices.Contains(names, word) {
			return word
		}
	}
	return ""
}
