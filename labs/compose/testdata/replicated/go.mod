module replicated

go 1.24
