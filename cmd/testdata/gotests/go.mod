module example.com/gotests

go 1.27.0
