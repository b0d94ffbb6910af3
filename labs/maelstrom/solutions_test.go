package maelstrom

// mistakes are those of testdata/solutions, each with the faults under which its lab finds it.
var mistakes = []struct{ lab, name, about, nemesis, caught, reason string }{
	{"echo", "one-behind", "it sends back what it was sent before", "none", "E1", `what n3 echoed to client c9 (operation 2) is "please echo 14", but should be "please echo 15"`},
	{"unique-ids", "forgets-starts", "it counts from 1 again after a kill", "kill", "U1", `operation 8 (client c7, 0.138 s) and operation 312 (client c2.2, 4.992 s) both received "n1-0-1"`},
	{"broadcast", "tells-once", "it tells each peer once, whether it hears or not", "partition", "B2", "node n0: operation 292 (client c2, 2.992 s) added 132 and was acknowledged, but the last read, operation 2255 (client c6, 22.657 s), does not have it (and 139 other elements)"},
	{"broadcast", "keeps-twice", "what it hears again it keeps again", "partition", "B1", "operation 1363 (client c10, 13.700 s) read 1 twice"},
	{"g-set", "memory-only", "it keeps nothing in its folder", "restart-all", "S1", "1 was read by operation 309 (client c10, 3.142 s), and from operation 2232 (client c10, 22.558 s) on no read has it"},
	{"g-counter", "tells-once", "it tells each peer of a change once, whether it hears or not", "partition", "C1", "operation 2254 (client c1, 22.565 s) read 2404 from n0 after the system had settled; the acknowledged changes add up to 3033"},
	{"pn-counter", "memory-only", "it keeps nothing in its folder", "restart-all", "P1", "operation 2208 (client c1, 22.568 s) read -249 from n0 after the system had settled; the acknowledged changes add up to -308, and no subset of 3 unknown changes gives that value (their sums range from -314 to -307)"},
	{"kafka", "logs-of-its-own", "each node has logs of its own", "none", "K1", "operation 6 (client c3, 0.121 s) has 2 at offset 0 of log 1, but operation 11 (client c5, 0.158 s) has 5 there (also found: lost-write, unseen)"},
	{"lin-kv", "reads-its-cache", "it answers a read with what it heard last of that key", "none", "L1", "read 4=1 (c7 via node n1, 0.811 s) cannot happen: 4 was 5 from 0.480 s, when c7's write returned, and no client wrote 1 after it"},
	{"lin-kv", "denies-keys", "it answers each read with the error that there is no such key", "none", "L1", "read 4=null (c2 via node n1, 0.180 s) cannot happen: 4 was 1 from 0.017 s, when c5's write returned, and null was never written back"},
	{"lin-kv", "forgets-reads", "it answers one read in five so", "partition,kill", "L1", "read 4=null (c3 via node n2, 0.788 s) cannot happen: 4 was 4 from 0.475 s, when c5's write returned, and null was never written back"},
	{"txn-list-append", "step-by-step", "it does each step of a transaction by itself", "none", "T1", "internal: T28 read 2=[1 2 3 4 5 6] where it must see 2=[1 2 3 4 5], from what it had read and appended itself (37 of its kind); also G0, G1b, G1c, lost-update, ..."},
	{"txn-rw-register", "step-by-step", "it does each step of a transaction by itself", "none", "W1", "internal: T14 read 1=5 where it must see 1=2, from what it had read or written itself (38 of its kind); also G0, G1b, G1c, fractured-read, ..."},
}
