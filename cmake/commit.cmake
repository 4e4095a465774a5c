# Writes OUTPUT with the commit of SOURCE. It runs at every build, and touches the file only if the commit has changed.
cmake_minimum_required(VERSION 4.4)
execute_process(COMMAND git --git-dir=.git describe --always --dirty --exclude=* WORKING_DIRECTORY ${SOURCE}
                OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT commit)
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "#define REDISCTL_COMMIT \"@commit@\"\n" @ONLY)
