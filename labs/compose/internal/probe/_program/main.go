// Probe stands in for curl, wget and nc on a simulated machine that has no image. Its only argument is a
// probe.Request, as JSON.
package main

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"
)

type request struct {
	Address                  string
	URL, Method, Body, Match string
	Headers                  []string
	Fail, Follow, Insecure   bool
	Timeout                  time.Duration
}

func main() {
	var r request
	err := json.Unmarshal([]byte(os.Args[1]), &r)
	if err == nil {
		err = r.send()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (r request) send() error {
	if r.Address != "" {
		_, err := net.DialTimeout("tcp", r.Address, r.Timeout)
		return err
	}
	message, err := http.NewRequest(r.Method, r.URL, strings.NewReader(r.Body))
	if err != nil {
		return err
	}
	if r.Body != "" {
		message.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for _, header := range r.Headers {
		name, value, _ := strings.Cut(header, ":")
		message.Header.Set(name, strings.TrimSpace(value))
	}
	if host := message.Header.Get("Host"); host != "" {
		message.Host = host
	}
	client := http.Client{
		Timeout: r.Timeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: r.Insecure}},
	}
	if !r.Follow {
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	response, err := client.Do(message)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err
	case r.Fail && response.StatusCode >= http.StatusBadRequest:
		return fmt.Errorf("%s: %s", r.URL, response.Status)
	case !regexp.MustCompile(r.Match).Match(body):
		return fmt.Errorf("%s: the response does not match %s: %.200q", r.URL, r.Match, body)
	}
	_, err = os.Stdout.Write(body)
	return err
}
