# Clang with the C++ library of the GCC in PATH. By itself it takes the distribution's, which may be too old.
set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND g++ -print-file-name=libstdc++.so OUTPUT_VARIABLE libstdcxx OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET libgcc PARENT_PATH gcc_directory)
file(REAL_PATH ${libstdcxx} libstdcxx)
cmake_path(GET libstdcxx PARENT_PATH CMAKE_BUILD_RPATH)
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${gcc_directory})
