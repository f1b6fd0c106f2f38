#pragma once
// Numbers as the dashboard writes them. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace coney::management::findings {

std::string count(double value);                              // "5,000"
std::string plural(double amount, std::string_view noun);     // "1 queue", "2 queues"
std::string amount_is(double amount, std::string_view noun);  // "1 queue is", "2 queues are"
std::string rate(double value);                               // "3.0/s"
std::string bytes(double value);                              // "9.0 MiB"
std::string duration(double milliseconds);                    // "28m 20s"
// Joins the parts that are not empty.
std::string joined(std::vector<std::string> parts, std::string_view separator = " ");

}  // namespace coney::management::findings
