about: The leader answers get_entries from its own copy. A leader that is cut off does so until it steps down.
kind: safety
edits:
  - file: reads.go
    from: "\t\tif _, err := replica.Submit(Command{}, wait); err != nil {"
    to: "\t\tif kind == \"get_entries\" && replica.Leading() {\n\t\t\treplica.View(func() { reply, err = read(request) })\n\t\t\treturn reply, err\n\t\t}\n\t\tif _, err := replica.Submit(Command{}, wait); err != nil {"
loses: [L9]
