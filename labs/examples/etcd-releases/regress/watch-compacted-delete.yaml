# C2 no-gaps: the feed skipped an event: delete(3) #10 (c2 via etcd3) was acknowledged with revision 11, but watch #24 (c5 via etcd1, after revision 10) resumed at revision 12 and reported no compaction; etcd1 answered the watch (#24) at 0.846 s
# operation 10: c2 to etcd3 at 0.468 s: {"type":"delete","key":3}, ok at 0.474 s: {"type":"revised","value":{"revision":11}}
# operation 24: c5 to etcd1 at 0.782 s: {"type":"watch","value":10,"wait_ms":250}, ok at 0.846 s: {"type":"delivered","value":[[12,1,8],[13,2,9],[14,1,10],[15,3,11],[16,2,12],[17,4,13],[18,3,14],[19,4,15],[20,2,16]]}
format: 1
lab: compose-etcd
promise: C2 no-gaps
broke: 2026-12-26, lab 1.0.0, commit unknown
compose: [../compose.yaml, ../watch.yaml]
run: {seed: 2, seeds: 7, time: 2s, rate: 33, clients: 6, on: sim, set: etcd=3.5.2}
faults: []
