module segments

go 1.24
