module textbook

go 1.27.0
