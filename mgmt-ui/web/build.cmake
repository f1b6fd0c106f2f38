# Builds the dashboard into OUT with npm, and writes a C++ file that holds the content of OUT. Any failure
# is an error. If DASHBOARD is off, the C++ file holds no page.
#
# cmake -D WEB=mgmt-ui/web -D OUT=DIR -D DASHBOARD=ON -D NPM=npm -D WRITES=FILE -P build.cmake

function(install_packages)
  if(NOT ${WEB}/package-lock.json IS_NEWER_THAN ${WEB}/node_modules/.package-lock.json)
    return()
  endif()
  # Not `npm ci`: that refuses where a registry lacks packages of platforms that nobody here has.
  execute_process(COMMAND ${NPM} install --no-save --prefer-offline --no-audit --no-fund
                          --loglevel=error
                  WORKING_DIRECTORY ${WEB} RESULT_VARIABLE result OUTPUT_QUIET)
  if(NOT result EQUAL 0)
    message(FATAL_ERROR "npm cannot install the dashboard's packages. For a broker without the dashboard, "
      "give --without-dashboard to ./dev, or -DCONEY_DASHBOARD=OFF to cmake.")
  endif()
endfunction()

function(build_pages)
  execute_process(COMMAND ${CMAKE_COMMAND} -E env CONEY_WEB_OUT=${OUT} ${NPM} run --silent build
                  WORKING_DIRECTORY ${WEB} RESULT_VARIABLE result OUTPUT_VARIABLE output
                  ERROR_VARIABLE output)
  if(NOT result EQUAL 0)
    message(FATAL_ERROR "the dashboard does not build:\n${output}")
  endif()
endfunction()

function(content_type file result)
  get_filename_component(extension ${file} EXT)
  string(REGEX REPLACE ".*\\." "" extension "${extension}")
  set(html "text/html")
  set(js "text/javascript; charset=utf-8")
  set(css "text/css; charset=utf-8")
  set(svg "image/svg+xml")
  if(NOT DEFINED ${extension})
    message(FATAL_ERROR "the dashboard has a file of an unknown type: ${file}")
  endif()
  set(${result} "${${extension}}" PARENT_SCOPE)
endfunction()

# Adds the symbol and the number of bytes of a file to `code`, and an expression for it to `row`.
macro(embed file symbol)
  file(SIZE ${file} size)
  string(APPEND code "CONEY_FILE(${symbol}, \"${file}\")\n")
  string(APPEND row ", {${symbol}, ${size}}")
endmacro()

function(write_source)
  file(GLOB_RECURSE files RELATIVE ${OUT} ${OUT}/*)
  list(FILTER files EXCLUDE REGEX "\\.(gz|br)$")
  set(code "// Made by mgmt-ui/web/build.cmake.\n#include \"mgmt-ui/base/assets/embedded_assets.h\"\n\n")
  string(APPEND code "#define CONEY_FILE(symbol, path) extern \"C\" const char symbol[]; "
                     "asm(\".section .rodata\\n\" #symbol \": .incbin \\\"\" path \"\\\"\\n.previous\\n\");\n")
  set(rows "")
  set(number 0)
  foreach(file IN LISTS files)
    content_type(${file} type)
    file(SHA256 ${OUT}/${file} sum)
    string(SUBSTRING ${sum} 0 24 sum)
    set(row "    {\"${file}\", \"${type}\", \"${sum}\"")
    embed(${OUT}/${file} coney_web_${number}_plain)
    embed(${OUT}/${file}.gz coney_web_${number}_gzip)
    embed(${OUT}/${file}.br coney_web_${number}_brotli)
    string(APPEND rows "${row}},\n")
    math(EXPR number "${number} + 1")
  endforeach()
  string(APPEND code "\nnamespace coney::management {\n\nstd::span<const Asset> embedded_assets() {\n")
  if(number EQUAL 0)
    string(APPEND code "  return {};\n")
  else()
    string(APPEND code "  static const Asset kAssets[] = {\n${rows}  };\n  return kAssets;\n")
  endif()
  string(APPEND code "}\n\n}  // namespace coney::management\n")
  file(WRITE ${WRITES} "${code}")
endfunction()

if(DASHBOARD)
  install_packages()
  build_pages()
else()
  file(REMOVE_RECURSE ${OUT})
endif()
write_source()
