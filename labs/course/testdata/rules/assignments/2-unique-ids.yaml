rules:
  unique-across-nodes: {wrong: without-name}
  unique-across-restarts: {wrong: forgets-starts}
  has-id:
    about: The id is in a field of another name.
    edits: [{file: main.go, from: '"id":', to: '"uid":'}]
  available: {wrong: asks-the-first}
