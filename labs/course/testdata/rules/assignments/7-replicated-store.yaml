rules:
  majority-serves: {wrong: first-decides}
  linearizable: {wrong: reads-its-own}
  definite-error:
    about: A proposer replies with error 11 although some nodes may have accepted its request.
    edits: [{file: main.go, from: '&Error{Timeout,', to: '&Error{Unavailable,'}]
