package training

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes/designs/training"
)

// protocol declares the requests that external nodes get.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Submits a training job.",
			training.Submit{ID: "c1/1", Steps: 200, Seed: 7, Exchange: "ring", Compress: true, Priority: 2}, training.Accepted{Job: "j1"}),
		standard.Endpoint("Returns the progress of a job.",
			training.Status{Job: "j1"}, training.At{Step: 61, Generation: 4, Workers: 7, Loss: 2.1, Saved: 60}),
		standard.Endpoint("Returns the checksum and the loss of a job's last checkpoint. Send it to a storage node.",
			training.Weights{Job: "j1"}, training.Summed{Step: 60, Sum: "9f2c41d07be35a68", Loss: 1.9}),
		standard.Endpoint("Predicts the next letter of a text. Send it to a storage node.",
			training.Next{Job: "j1", Text: "the ca"}, training.Letter{Step: 60, Letter: "t"}),
		standard.Endpoint("Lays out a model of a given size on accelerators. Any node accepts this request.",
			training.Fit{Parameters: 1e12, MemoryGB: 80}, training.Layout{Tensor: 8, Pipeline: 16, Data: 8}),
		standard.Operation("Limits the workers of a job, from its next checkpoint on (`--nemesis ops:resize`).",
			training.Resize{Workers: 4}),
		standard.Operation("Requests a checkpoint ahead of the regular 10-step schedule (`--nemesis ops:save`).",
			training.Save{}),
	}, standard.GroupOperations()...)
}
