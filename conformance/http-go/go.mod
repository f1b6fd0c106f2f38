module coney/conformance/http

go 1.27

require github.com/michaelklishin/rabbit-hole/v3 v3.6.0
