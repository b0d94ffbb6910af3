module unlocked

go 1.27.0
