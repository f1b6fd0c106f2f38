# Makes test-unit print a line of TAP for each test, and end the threads that a test leaves behind.

require 'test/unit'

module PrintsTap
  def run(result, &)
    before = result.faults.size
    super
    faults = result.faults.drop(before).select(&:critical?)
    puts '', faults.map(&:long_display), "#{'not ' unless faults.empty?}ok - #{self.class}: #{method_name}"
  end
end

# Some tests leave threads that read their connection. When the broker closes it after the teardown's DISCONNECT,
# such a thread closes the socket, and the teardown fails if it has not yet returned from its write.
module EndsThreads
  def run_test
    before = Thread.list
    super
  ensure
    (Thread.list - before).each(&:kill).each(&:join)
  end
end

Test::Unit::TestCase.prepend(PrintsTap, EndsThreads)
