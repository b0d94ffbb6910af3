module concurrency

go 1.27.0
