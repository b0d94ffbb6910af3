module drain

go 1.24
