module witness

go 1.27.0
