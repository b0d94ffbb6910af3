package main

import (
	"fmt"
	"net/http"
)

func main() {
	Serve(Functions{
		"read": func(node string) (int, error) { return send(node, "") },
		"add":  func(node string, delta int) error { _, err := send(node, fmt.Sprint(delta)); return err },
	})
}

func send(node, query string) (count int, err error) {
	response, err := http.Post("http://"+node+":8000/count?"+query, "", nil)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	_, err = fmt.Fscan(response.Body, &count)
	return count, err
}
