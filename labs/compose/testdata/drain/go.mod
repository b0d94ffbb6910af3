module drain

go 1.27.0
