#pragma once
// A view of a part of an API answer, in which any field may be missing or of another type. It is
// valid as long as the JSON is.

#include <boost/json.hpp>
#include <string>
#include <vector>

namespace coney::management::findings {

class Row {
 public:
  Row() = default;
  explicit Row(const boost::json::value& value) : value_(value.is_null() ? nullptr : &value) {}

  bool exists() const { return value_ != nullptr; }
  Row operator[](std::string_view key) const {
    const boost::json::value* field =
        value_ && value_->is_object() ? value_->get_object().if_contains(key) : nullptr;
    return field ? Row(*field) : Row();
  }
  std::vector<Row> items() const {
    if (!value_ || !value_->is_array()) return {};
    return {value_->get_array().begin(), value_->get_array().end()};
  }
  double number(double otherwise = 0) const {
    return value_ && value_->is_number() ? value_->to_number<double>() : otherwise;
  }
  std::string text() const {
    return value_ && value_->is_string() ? std::string(value_->get_string()) : "";
  }
  bool is(bool wanted) const { return value_ && value_->is_bool() && value_->get_bool() == wanted; }

 private:
  const boost::json::value* value_ = nullptr;
};

}  // namespace coney::management::findings
