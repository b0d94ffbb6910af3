
# How lab builds a submission. It uses the first entry whose file the submission has.
build:
  - when: go.mod
    run: [go, build, -o, node.wasm, .]
    env: {GOOS: wasip1, GOARCH: wasm}
    program: [node.wasm]
    warm: [go, build, bufio, bytes, encoding/json, errors, fmt, hash/crc32, log, maps, math/rand, math/rand/v2, os, slices, sort, strconv, strings, sync, time]
{{- if .Python}}
  - when: main.py
    program: [python3, main.py]
{{- end}}
  - when: node.wasm # compiled by the student, from any language
    program: [node.wasm]
