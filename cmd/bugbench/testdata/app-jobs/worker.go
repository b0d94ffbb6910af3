package main

import (
	"context"
	"log"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
	"textbook/internal/store"
)

const (
	workTime    = 20 * time.Millisecond // stands for the computation of a job
	callTimeout = time.Second
	retryDelay  = time.Second
)

func runsTwice() bool {
	return bug.On("runs-twice")
}

// A worker executes one job at a time.
type worker struct {
	queue rpc.Client
	store store.Client
}

func (w *worker) run() {
	for {
		j, err := w.receive()
		if err == nil && j != nil {
			err = w.execute(*j)
		}
		if err != nil {
			log.Printf("process a job: %v", err)
			time.Sleep(retryDelay)
		}
	}
}

func (w *worker) receive() (j *job, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), longPoll+callTimeout)
	defer cancel()
	err = w.queue.CallContext(ctx, queueHost, "receive", nil, &j)
	return j, err
}

// execute stores the result of a job and deletes the job. After an error, the queue delivers the job again.
func (w *worker) execute(j job) error {
	time.Sleep(workTime)
	key := j.ID
	if runsTwice() {
		key = ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if err := w.store.Insert(ctx, key, j.Value); err != nil {
		return err
	}
	for w.queue.Call(queueHost, "delete", j.ID, nil) != nil {
		time.Sleep(retryDelay)
	}
	return nil
}
