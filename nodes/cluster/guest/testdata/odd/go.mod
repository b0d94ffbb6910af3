module odd

go 1.27.0
