module replicated

go 1.27.0
