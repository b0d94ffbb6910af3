package main

import (
	"errors"
	"time"
)

// These functions are for faults to call.

func ping(node string) error {
	_, err := send(node, "ping")
	return err
}

func refuse(string) error { return Fail(errors.New("planted refusal")) }

func hang(string) error {
	time.Sleep(time.Hour)
	return nil
}
