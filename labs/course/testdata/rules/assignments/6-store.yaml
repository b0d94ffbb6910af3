rules:
  durable: {wrong: never-syncs}
  read-current: {wrong: keeps-the-first}
  read-missing:
    about: A read of a missing key returns 0.
    edits:
      - file: main.go
        from: "return nil, &Error{KeyNotFound, \"there is no such key\"}\n\t\t}\n\t\treturn"
        to: "value = 0\n\t\t}\n\t\treturn"
  write-creates:
    about: The first write of a key creates it without a value.
    edits:
      - file: main.go
        from: 'set(key, b["value"])'
        to: |-
          if _, there := store[key]; !there {
            b["value"] = nil
          }
          set(key, b["value"])
  cas-compares: {wrong: ignores-from}
  cas-differs:
    about: A failed comparison gets error 20.
    edits: [{file: main.go, from: '&Error{Precondition,', to: '&Error{KeyNotFound,'}]
  cas-missing:
    about: A compare-and-set of a missing key gets error 22.
    edits:
      - file: main.go
        from: "KeyNotFound, \"there is no such key\"}\n\t\t}\n\t\tif"
        to: "Precondition, \"there is no such key\"}\n\t\t}\n\t\tif"
  read-is-durable:
    about: Reads see a write while its fsync is in progress. Writes still take turns.
    edits:
      - {file: main.go, from: var mu sync.Mutex, to: 'var mu, writer sync.Mutex'}
      - file: main.go
        from: "\t\tfile.Append(Body{\"key\": key, \"value\": value})\n\t\tstore[key] = value\n"
        to: |
          store[key] = value
          mu.Unlock()
          file.Append(Body{"key": key, "value": value})
          mu.Lock()
      - file: main.go
        from: "\t\t\tmu.Lock()\n\t\t\tdefer"
        to: |-
          if kind != "read" {
            writer.Lock()
            defer writer.Unlock()
          }
          mu.Lock()
          defer
