# The dev preset compiles each directory as one translation unit, and an edited file by itself.
#
# A unit is a generated file with a copy of its sources' text, so an edit does not rebuild it. The edited file's object
# comes first on the linker's command line, and its definitions override the unit's. A unit takes in the edits when
# a header changes, since its old text may then no longer compile, or when it has too many of them.
set(REDISCTL_MOST_EDITED_FILES 6)

file(GLOB_RECURSE headers CONFIGURE_DEPENDS cli/*.h commands/*.h commands/*.def kube/*.h lib/*.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${headers})
set(digests)
foreach(header ${headers})
  file(MD5 ${header} digest)
  string(APPEND digests ${digest})
endforeach()
string(MD5 REDISCTL_HEADERS_DIGEST "${digests}")

# Keeps the file's time if its text is the same.
function(redisctl_write_unit unit)
  set(text "")
  foreach(source ${ARGN})
    file(READ ${source} content)
    string(APPEND text "#line 1 \"${source}\"\n${content}\n")
  endforeach()
  file(WRITE ${unit}.new "${text}")
  file(COPY_FILE ${unit}.new ${unit} ONLY_IF_DIFFERENT)
  file(REMOVE ${unit}.new)
endfunction()

# redisctl_directory_unit(TARGET NAME SOURCES…): adds the edited sources to the target, and then their unit.
function(redisctl_directory_unit target name)
  set(unit ${CMAKE_BINARY_DIR}/units/${name}.cpp)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  string(MD5 inputs "${REDISCTL_HEADERS_DIGEST};${ARGN}")

  # What the unit was made from: the digest of the headers and file names, and then that of each source.
  set(recorded)
  if(EXISTS ${unit} AND EXISTS ${unit}.digests)
    file(READ ${unit}.digests recorded)
  endif()
  set(current ${inputs})
  set(edited)
  foreach(source ${ARGN})
    file(MD5 ${source} digest)
    list(APPEND current ${digest})
    if(NOT digest IN_LIST recorded)
      list(APPEND edited ${source})
    endif()
  endforeach()

  list(LENGTH edited count)
  if(NOT inputs IN_LIST recorded OR count GREATER REDISCTL_MOST_EDITED_FILES)
    redisctl_write_unit(${unit} ${ARGN})
    file(WRITE ${unit}.digests "${current}")
    set(edited)
  endif()
  target_sources(${target} PRIVATE ${edited} ${unit})
  set_source_files_properties(${unit} PROPERTIES COMPILE_OPTIONS "${REDISCTL_UNITY_OPTIONS}")
endfunction()
