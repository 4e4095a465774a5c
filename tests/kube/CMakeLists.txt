# What no command does alone yet, called one by one.
redisctl_test_program(kube_calls calls/kube_calls.cpp)
