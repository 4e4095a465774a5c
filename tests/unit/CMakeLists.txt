# One program with all unit tests. FOLDER_NAME_test.cpp tests the source folder FOLDER.
file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)

# In a unity build the files are compiled as two units. Each file gets its own namespace, so that its helpers and using-directives stay private;
# its includes are repeated above that namespace, where they take effect.
if(CMAKE_UNITY_BUILD_OF_PROGRAM)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
  list(LENGTH sources count)
  math(EXPR half "(${count} + 1) / 2")
  set(units)
  foreach(first 0 ${half})
    list(SUBLIST sources ${first} ${half} part)
    set(includes)
    set(bodies)
    foreach(source ${part})
      cmake_path(GET source STEM name)
      file(STRINGS ${source} lines REGEX "^#include ")
      list(APPEND includes ${lines})
      string(APPEND bodies "namespace ${name} {\n#include \"${source}\"\n}\n")
    endforeach()
    list(REMOVE_DUPLICATES includes)
    list(JOIN includes "\n" includes)
    list(LENGTH units number)
    file(CONFIGURE OUTPUT unit_${number}.cpp CONTENT "@includes@\n@bodies@" @ONLY)
    list(APPEND units ${CMAKE_CURRENT_BINARY_DIR}/unit_${number}.cpp)
  endforeach()
  set(sources ${units})
endif()

redisctl_test_program(unit_tests ${sources} ../support/doctest_main.cpp)
target_include_directories(unit_tests PRIVATE .)
target_include_directories(unit_tests SYSTEM PRIVATE /usr/include/doctest)
# Some tests read files of the project.
target_compile_definitions(unit_tests PRIVATE REDISCTL_SOURCES="${CMAKE_SOURCE_DIR}")
# A name that the filter does not find (`;` ends it for CMake), or a test that checks nothing, is no success.
doctest_discover_tests(unit_tests TEST_PREFIX "unit: " PROPERTIES LABELS unit FAIL_REGULAR_EXPRESSION "cases:.*[^0-9]0.[|]")
