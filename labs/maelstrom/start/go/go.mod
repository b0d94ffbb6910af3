module node

go 1.27.0
