# How our own code is compiled. Third-party headers come through imported targets, as SYSTEM.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "redisctl needs GCC 16, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. Run tests/install build, which says how to get it.")
endif()
# There are no modules, and the scan would preprocess every file a second time.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

add_library(redisctl_settings INTERFACE)
# An include names the directory without its layer: "model/lag.h".
target_include_directories(redisctl_settings INTERFACE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/lib)
foreach(layer support instance engine features)
  target_include_directories(redisctl_settings INTERFACE ${CMAKE_SOURCE_DIR}/lib/${layer})
endforeach()
target_compile_options(redisctl_settings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wold-style-cast -Wimplicit-fallthrough
  -fno-strict-overflow -fstack-protector-strong)
# char is unsigned on arm64 by default, and most tests run where it is signed.
target_compile_options(redisctl_settings INTERFACE -fsigned-char)
# Where files are compiled together, each sees the names of those before it. That one hides another's, or has a type
# of its own in a class, is no mistake then; builds that compile each file by itself go on looking for both.
set(REDISCTL_UNITY_OPTIONS -Wno-shadow)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # By default g++ starts to collect its garbage at 128 MB, and in a large unit it does so many times.
  list(APPEND REDISCTL_UNITY_OPTIONS -Wno-subobject-linkage --param=ggc-min-heapsize=1048576)
endif()
if(CMAKE_UNITY_BUILD)
  target_compile_options(redisctl_settings INTERFACE ${REDISCTL_UNITY_OPTIONS})
endif()
# Only unreferenced sections are dropped; what is linked is what the program can reach.
target_compile_options(redisctl_settings INTERFACE -ffunction-sections -fdata-sections)
if(NOT APPLE)
  target_link_options(redisctl_settings INTERFACE -Wl,--gc-sections -Wl,--as-needed)
endif()

# With a base directory, clones share their objects: tests/packages/test_release builds a second one.
# ccache's manual requires the sloppiness for precompiled headers.
# Searched only once: tests/run installs ccache after tests/demo, and a new launcher would compile everything again.
if(NOT DEFINED CACHE{REDISCTL_CCACHE})
  find_program(REDISCTL_CCACHE ccache)
endif()
if(REDISCTL_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER
      env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_SLOPPINESS=pch_defines,time_macros ${REDISCTL_CCACHE})
endif()

option(REDISCTL_WERROR "Treat warnings as errors (on in the dev preset, off for packagers)" OFF)
if(REDISCTL_WERROR)
  target_compile_options(redisctl_settings INTERFACE -Werror)
endif()

set(REDISCTL_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them (address,undefined)")
if(REDISCTL_SANITIZE)
  target_compile_options(redisctl_settings INTERFACE -fsanitize=${REDISCTL_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(redisctl_settings INTERFACE -fsanitize=${REDISCTL_SANITIZE})
  # No sanitizer sees the use of an empty std::optional, or an index between a vector's size and its capacity.
  target_compile_definitions(redisctl_settings INTERFACE _GLIBCXX_ASSERTIONS)
  configure_file(cmake/sanitizer_options.cpp.in generated/sanitizer_options.cpp @ONLY)
  add_library(sanitizer_options OBJECT ${CMAKE_BINARY_DIR}/generated/sanitizer_options.cpp)
  target_link_libraries(redisctl_settings INTERFACE $<TARGET_OBJECTS:sanitizer_options>)
endif()
