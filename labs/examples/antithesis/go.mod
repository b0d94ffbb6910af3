module replicated-log

go 1.27.0

require github.com/antithesishq/antithesis-sdk-go v0.9.0
