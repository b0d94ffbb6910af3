module go-service

go 1.26.0
