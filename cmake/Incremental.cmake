# What makes the rebuild after a small change fast. On in the dev preset.
option(REDISCTL_INCREMENTAL "Precompile large headers, and link fast" OFF)
if(NOT REDISCTL_INCREMENTAL)
  return()
endif()

if(REDISCTL_CCACHE)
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
