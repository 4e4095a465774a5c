# The Debian packages of the libraries that are compiled or linked into the program.
set(compiled_in_packages libcli11-dev libfmt-dev libpugixml-dev libyaml-cpp-dev nlohmann-json3-dev)

function(install_copyright package directory)
  file(MAKE_DIRECTORY ${directory})
  file(COPY_FILE /usr/share/doc/${package}/copyright ${directory}/${package})
endfunction()
