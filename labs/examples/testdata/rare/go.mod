module rare

go 1.27.0
