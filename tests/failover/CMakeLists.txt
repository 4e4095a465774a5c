# What ends redisctl at an exact point of its work. A library of its own, in C: nothing of ours or of C++ runs before its first line.
enable_language(C)
add_library(dying MODULE ../support/dying.c)
set_target_properties(dying PROPERTIES PREFIX "" C_STANDARD 11 LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
target_compile_options(dying PRIVATE -O2 -Wall -Wextra $<$<BOOL:${REDISCTL_WERROR}>:-Werror>)
target_link_libraries(dying PRIVATE ${CMAKE_DL_LIBS})
