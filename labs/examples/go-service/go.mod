module go-service

go 1.27.0
