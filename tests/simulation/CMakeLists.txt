# A program of its own, because it replaces the steady clock.
redisctl_test_program(simulation client.cpp main.cpp model.cpp)
target_include_directories(simulation PRIVATE ../unit)
add_test(NAME simulation COMMAND simulation)
set_tests_properties(simulation PROPERTIES LABELS unit)
