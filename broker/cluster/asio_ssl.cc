// The one place where Boost.Asio's TLS code is compiled.
#include <boost/asio/ssl/impl/src.hpp>
