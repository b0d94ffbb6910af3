package maelstrom

// mistakes lists the bugs of testdata/solutions, each with the faults that expose it.
var mistakes = []struct{ lab, name, about, nemesis, caught, reason string }{
	{"echo", "one-behind", "it returns the payload of the previous request", "none", "E1", `the payload that n3 echoed to client 9 (operation 2) is "please echo 14", but should be "please echo 15"`},
	{"unique-ids", "forgets-starts", "it counts from 1 again after a kill", "kill", "U1", `operation 8 (client 7, 0.138 s) and operation 312 (client 2, 4.992 s) both received "n1-0-1"`},
	{"broadcast", "tells-once", "it sends each message to its peers once, without retries", "partition", "B2", "operation 292 (client 2, 2.992 s) added 132 and was acknowledged, but the last read, operation 2255 (client 6, 22.657 s), does not have it (and 139 other elements); the node that was checked is n0"},
	{"broadcast", "keeps-twice", "it stores a message again each time it receives it", "partition", "B1", "operation 1363 (client 10, 13.700 s) read 1 twice"},
	{"g-set", "memory-only", "it writes nothing to disk", "restart-all", "S1", "element 1 was read by operation 309 (client 10, 3.142 s), but is missing from operation 2232 (client 10, 22.558 s) and every later read"},
	{"g-counter", "tells-once", "it sends each add to its peers once, without retries", "partition", "C1", "operation 2254 (client 1, 22.565 s) read 2404 from n0 after the system had settled; the acknowledged changes add up to 3033"},
	{"pn-counter", "memory-only", "it writes nothing to disk", "restart-all", "P1", "operation 2208 (client 1, 22.568 s) read -249 from n0 after the system had settled; the acknowledged changes add up to -308, and no subset of 3 unknown changes gives that value (their sums range from -314 to -307)"},
	{"kafka", "logs-of-its-own", "each node keeps separate logs", "none", "K1", "operation 6 (client 3, 0.121 s) has 2 at offset 0 of log 1, but operation 11 (client 5, 0.158 s) has 5 there (also found: lost-write, unseen)"},
	{"lin-kv", "reads-its-cache", "it answers reads from a local cache", "none", "L1", "read 4=1 (client 7 via node n1, 0.811 s) cannot happen: key 4 was 5 from 0.480 s, when client 7's write returned, and no client wrote 1 after it"},
	{"lin-kv", "denies-keys", "it answers every read with error 20 (key not found)", "none", "L1", "read 4=null (client 2 via node n1, 0.180 s) cannot happen: key 4 was 1 from 0.017 s, when client 5's write returned, and null was never written back"},
	{"lin-kv", "forgets-reads", "it answers 20% of reads with error 20", "partition,kill", "L1", "read 4=null (client 3 via node n2, 0.788 s) cannot happen: key 4 was 4 from 0.475 s, when client 5's write returned, and null was never written back"},
	{"txn-list-append", "step-by-step", "it executes the steps of a transaction separately", "none", "T1", "internal: T28 read 2=[1 2 3 4 5 6], but its own earlier reads and appends require 2=[1 2 3 4 5] (37 such anomalies); also G0, G1b, G1c, lost-update, ..."},
	{"txn-rw-register", "step-by-step", "it executes the steps of a transaction separately", "none", "W1", "internal: T14 read 1=5, but its own earlier read or write requires 1=2 (38 such anomalies); also G0, G1b, G1c, fractured-read, ..."},
}
