module segments

go 1.27.0
