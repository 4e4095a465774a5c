# What makes the rebuild after a small change fast. On in the dev preset.
option(REDISCTL_INCREMENTAL "Precompile library headers, use ccache if it is installed, and link fast" OFF)
if(NOT REDISCTL_INCREMENTAL)
  return()
endif()

find_program(REDISCTL_CCACHE ccache)
if(REDISCTL_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # ccache's manual requires this sloppiness for precompiled headers.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros ${REDISCTL_CCACHE})
  target_compile_options(redisctl_settings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
endif()

# Enough for backtraces. Describing variables and types takes a quarter of the compiler's time.
target_compile_options(redisctl_settings INTERFACE -g1)

# Much of an object file is debug information. Neither the archiver nor the linker should copy it.
target_compile_options(redisctl_settings INTERFACE -gsplit-dwarf)
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcT <TARGET> <LINK_FLAGS> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_FINISH "")

include(CheckLinkerFlag)
foreach(linker mold lld gold)
  check_linker_flag(CXX -fuse-ld=${linker} REDISCTL_HAS_${linker})
  if(REDISCTL_HAS_${linker})
    target_link_options(redisctl_settings INTERFACE -fuse-ld=${linker})
    break()
  endif()
endforeach()

# mold and lld do not read an archive's symbol table, which takes as long to write as the link.
if(REDISCTL_HAS_mold OR REDISCTL_HAS_lld)
  set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcST <TARGET> <LINK_FLAGS> <OBJECTS>")
endif()
