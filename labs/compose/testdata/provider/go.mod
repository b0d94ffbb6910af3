module provider

go 1.27.0
