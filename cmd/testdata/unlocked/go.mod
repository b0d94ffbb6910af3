module unlocked

go 1.26
