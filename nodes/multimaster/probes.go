package multimaster

// probes lists the probes that a node can reach, besides those of its groups.
var probes = []string{
	"multi-master: a coordinator gave up on votes",
	"multi-master: a duplicate was answered from the session",
	"multi-master: a new leader took over a transaction",
	"multi-master: a participant asked for an outcome",
	"multi-master: a participant forced an abort",
	"multi-master: a query waited for the watermark",
	"multi-master: a range became too hot",
	"multi-master: a range was fenced",
	"multi-master: a range was moved",
	"multi-master: a range was sealed to be moved",
	"multi-master: a range was split",
	"multi-master: a read waited for a lock",
	"multi-master: a replica's memory was changed",
	"multi-master: a router followed a range",
	"multi-master: a straggler was refused",
	"multi-master: a transaction waited for a lock",
	"multi-master: a transaction was ordered after its range was split",
	"multi-master: a transaction was sent to the wrong part of a split range",
	"multi-master: a younger transaction met an older one's lock",
	"multi-master: an older transaction waited for a younger one's lock",
}
