# Answers requests (../README.md) with bunny.
require 'bunny'

$stdout.sync = true

class Operations
  REPLIES = 'amq.rabbitmq.reply-to'.freeze

  def initialize(request)
    @r = request
  end

  def run
    return Bunny::VERSION if @r[:op] == 'version'

    options = { heartbeat: @r[:heartbeat].to_i, network_recovery_interval: 1, continuation_timeout: 60_000 }
    options.update(tls_ca_certificates: [@r[:ca]], verify_peer: true) unless @r[:ca].empty?
    options.update(tls_cert: @r[:cert], tls_key: @r[:key]) unless @r[:cert].empty?
    @connection = Bunny.new(@r[:uri], options).start
    @channel = @connection.create_channel
    send(@r[:op])
  ensure
    @connection&.close
  end

  def declare
    exchange = @channel.exchange(@r[:exchange], type: @r[:type], durable: true)
    @queue = @channel.queue(@r[:queue], durable: true, arguments: { 'x-queue-type' => 'quorum' })
    @queue.bind(exchange, routing_key: @r[:routing])
    'done'
  end

  def publish
    outcome = 'ack'
    @channel.confirm_select
    exchange = @channel.default_exchange.on_return { outcome = 'returned' }
    exchange.publish(File.binread(@r[:file]), routing_key: @r[:queue], persistent: true, mandatory: true,
                                              correlation_id: 'c-1', headers: { trace: 't-1' })
    @channel.wait_for_confirms ? outcome : 'nack'
  end

  def consume
    @channel.prefetch(1)
    arguments = @r[:offset].empty? ? {} : { 'x-stream-offset' => @r[:offset].to_i }
    delivery, properties, body = inbox_of(@r[:queue], false, arguments).pop
    File.binwrite(@r[:file], body)
    tag = delivery.delivery_tag
    @r[:settle] == 'ack' ? @channel.ack(tag) : @channel.reject(tag, @r[:settle] == 'requeue')
    "#{delivery.redelivered ? 1 : 0} #{properties.correlation_id} #{properties.headers['trace']}"
  end

  def transact
    @channel.tx_select
    @channel.basic_publish('no', '', @r[:queue])
    @channel.tx_rollback
    @channel.basic_publish('yes', '', @r[:queue])
    @channel.tx_commit
    'done'
  end

  def call
    inbox = inbox_of(REPLIES, true, {})
    @channel.basic_publish('{}', '', @r[:queue], reply_to: REPLIES)
    inbox.pop.last
  end

  def channels
    Array.new(@r[:count].to_i) { @connection.create_channel }.each { |one| one.basic_publish('x', '', @r[:queue]) }
    'done'
  end

  def listen
    declare
    @queue.subscribe { |_, _, body| puts "=> #{body}" }
    sleep
  end

  def inbox_of(queue, no_ack, arguments)
    inbox = Queue.new
    consumer = Bunny::Consumer.new(@channel, queue, 'only', no_ack, false, arguments)
    @channel.basic_consume_with(consumer.on_delivery { |*delivery| inbox << delivery })
    inbox
  end
end

$stdin.each_line(chomp: true) do |line|
  request = line.split("\t").to_h { |field| field.split('=', 2) }.transform_keys(&:to_sym)
  puts "=> #{Operations.new(request).run}"
rescue StandardError => e
  puts "=> error #{e.inspect}"
end
