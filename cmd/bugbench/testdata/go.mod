module textbook

go 1.26.0
