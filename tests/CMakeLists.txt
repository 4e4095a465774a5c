find_package(doctest 2.4 REQUIRED)
include(doctest)
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

add_subdirectory(bench)

# Test code is not optimized, and its large headers are compiled once. The code under test is compiled as it ships.
set(CMAKE_UNITY_BUILD_OF_PROGRAM ${CMAKE_UNITY_BUILD})
set(CMAKE_UNITY_BUILD OFF)
add_compile_options(-O0)
add_library(test_headers OBJECT support/unit_headers.cpp)
target_link_libraries(test_headers PRIVATE redisctl_libraries redisctl_settings)
target_precompile_headers(test_headers PRIVATE ${REDISCTL_LARGE_HEADERS})
function(redisctl_test_program name)
  add_executable(${name} ${ARGN})
  target_link_libraries(${name} PRIVATE redisctl_code redisctl_settings)
  target_precompile_headers(${name} REUSE_FROM test_headers)
endfunction()

redisctl_test_program(parse_hints support/parse_hints.cpp)
# It is linked again after every change, and contains the whole program.
target_link_options(parse_hints PRIVATE LINKER:--strip-debug)
add_subdirectory(unit)
add_subdirectory(simulation)
add_subdirectory(fuzz)
add_subdirectory(kube)
add_subdirectory(failover)

add_test(NAME includes COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/check_includes.py ${CMAKE_SOURCE_DIR})
set_tests_properties(includes PROPERTIES LABELS unit)

# What the Python tests run. They are not ctest entries: tests/all puts them into one queue.
add_custom_target(tested_programs DEPENDS redisctl dying kube_calls parse_hints)
