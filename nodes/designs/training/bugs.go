package training

import "faultlab/nodes"

// The known bugs. The last four were invented for this lab.
const (
	shardsFirst = "shards-before-tying"
	meanOfMeans = "mean-of-means"
	byArrival   = "matched-by-arrival"
	labelAhead  = "label-runs-ahead"
	firstShards = "first-shards-only"
	epochAgain  = "epoch-begins-again"
	waitsOld    = "waits-in-old-round"
	takesOld    = "takes-old-pieces"
	keepsChunks = "keeps-what-it-loaded"
	notShifted  = "labels-not-shifted"
	inOrder     = "first-come-first-served"
)

var bugs = []nodes.Bug{
	{
		Name: shardsFirst,
		About: "gradients are sharded before those of the tied input and output embeddings are summed " +
			"(Megatron-LM #844)",
		Refutes: []string{"G1"}, Nemesis: "none", Seeds: 1,
	}, {
		Name: meanOfMeans,
		About: "the loss of each micro-batch is divided by its own token count, " +
			"not by that of the whole step (Transformers #34191)",
		Refutes: []string{"G1"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    byArrival,
		About:   "gradients are matched with micro-batches in their order of arrival (DeepSpeed #2343)",
		Refutes: []string{"G1"}, Nemesis: "slow", Seeds: 2,
	}, {
		Name:    labelAhead,
		About:   "a checkpoint that is streamed in the background is labelled with the step reached meanwhile (Megatron-Bridge #3267)",
		Refutes: []string{"G1", "G3"}, Nemesis: "kill", Seeds: 2,
	}, {
		Name:    firstShards,
		About:   "after a change to fewer workers, only one optimizer shard per worker is loaded (DeepSpeed #7628)",
		Refutes: []string{"G1"}, Nemesis: "ops:resize", Seeds: 2,
	}, {
		Name:    epochAgain,
		About:   "after a restart, sampling starts again at the beginning of the epoch (torchft #58)",
		Refutes: []string{"G2"}, Nemesis: "kill", Seeds: 2,
	}, {
		Name:    waitsOld,
		About:   "the surviving workers keep waiting for a dead worker (PyTorch #111646)",
		Refutes: []string{"G5"}, Nemesis: "kill", Seeds: 3,
	}, {
		Name:    takesOld,
		About:   "a worker accepts messages that were sent under an earlier assignment of workers",
		Refutes: []string{"G4"}, Nemesis: "pause:one:for=1500ms", Seeds: 5,
	}, {
		Name:    keepsChunks,
		About:   "a worker keeps a loaded checkpoint in memory",
		Refutes: []string{"G6"}, Nemesis: "ops:resize", Seeds: 2,
	}, {
		Name:    notShifted,
		About:   "labels are not shifted, so the model learns to repeat its last input letter",
		Refutes: []string{"G7"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    inOrder,
		About:   "jobs run in their order of submission, regardless of priority",
		Refutes: []string{"G8"}, Nemesis: "ops:preempt", Seeds: 3,
	},
}
