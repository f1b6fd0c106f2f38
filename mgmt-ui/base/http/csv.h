#pragma once
// Cells of CSV that stay text in a spreadsheet. Pure.

#include <string>

namespace coney::management {

// A spreadsheet evaluates a cell that begins with one of four signs, even in quotes, and clients
// choose the names of queues and connections. A leading apostrophe keeps the cell a text.
inline std::string csv_cell(const std::string& cell) {
  constexpr std::string_view kFormulaSigns = "=+-@";
  const std::size_t first = cell.find_first_not_of(" \t\r\n");
  const bool has_sign = first != cell.npos && kFormulaSigns.find(cell[first]) != cell.npos;
  const bool is_number =
      cell.starts_with('-') && cell.find_first_not_of("0123456789.", 1) == cell.npos;
  std::string quoted = has_sign && !is_number ? "\"'" : "\"";
  for (const char letter : cell) quoted.append(letter == '"' ? 2 : 1, letter);
  return quoted + '"';
}

// The same for a name, which must not become a number or a date either, as "007" or "3-1" would.
inline std::string csv_name(const std::string& name) {
  const bool may_be_number =
      !name.empty() && std::string_view("0123456789.-").find(name.front()) != name.npos;
  return csv_cell(may_be_number ? "'" + name : name);
}

}  // namespace coney::management
