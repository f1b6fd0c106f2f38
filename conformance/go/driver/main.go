// Answers requests (../../clients/README.md) with amqp091-go.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

const replies = "amq.rabbitmq.reply-to"

type request map[string]string

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func (r request) number(name string) int { return must(strconv.Atoi(r[name])) }

func (r request) send(channel *amqp.Channel, message amqp.Publishing) *amqp.DeferredConfirmation {
	return must(channel.PublishWithDeferredConfirmWithContext(context.Background(), "", r["queue"], true, false, message))
}

func (r request) connect() *amqp.Connection {
	secure := &tls.Config{RootCAs: x509.NewCertPool()}
	if r["ca"] != "" {
		secure.RootCAs.AppendCertsFromPEM(must(os.ReadFile(r["ca"])))
	}
	if r["cert"] != "" {
		secure.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(r["cert"], r["key"]))}
	}
	heartbeat := time.Duration(r.number("heartbeat")) * time.Second
	config := amqp.Config{Heartbeat: heartbeat, TLSClientConfig: secure}
	if r["op"] == "listen" {
		retries := &amqp.ReconnectionConfig{MaxRetryCount: 100, RetryInterval: time.Second}
		config.Recovery = &amqp.Recovery{ReconnectionConfig: retries}
	}
	return must(amqp.DialConfig(r["uri"], config))
}

func (r request) declare(channel *amqp.Channel) {
	check(channel.ExchangeDeclare(r["exchange"], r["type"], true, false, false, false, nil))
	must(channel.QueueDeclare(r["queue"], true, false, false, false, amqp.Table{"x-queue-type": "quorum"}))
	check(channel.QueueBind(r["queue"], r["routing"], r["exchange"], false, nil))
}

func (r request) publish(channel *amqp.Channel) string {
	check(channel.Confirm(false))
	returns := channel.NotifyReturn(make(chan amqp.Return, 1))
	body := must(os.ReadFile(r["file"]))
	if !r.send(channel, amqp.Publishing{DeliveryMode: 2, CorrelationId: "c-1", Headers: amqp.Table{"trace": "t-1"}, Body: body}).Wait() {
		return "nack"
	}
	if len(returns) != 0 {
		return "returned"
	}
	return "ack"
}

func (r request) consume(channel *amqp.Channel) string {
	check(channel.Qos(1, 0, false))
	arguments := amqp.Table{}
	if r["offset"] != "" {
		arguments["x-stream-offset"] = r.number("offset")
	}
	got := <-must(channel.Consume(r["queue"], "", false, false, false, false, arguments))
	check(os.WriteFile(r["file"], got.Body, 0o600))
	if r["settle"] == "ack" {
		check(got.Ack(false))
	} else {
		check(got.Reject(r["settle"] == "requeue"))
	}
	return fmt.Sprintf("%d %s %s", map[bool]int{true: 1}[got.Redelivered], got.CorrelationId, got.Headers["trace"])
}

func (r request) channels(connection *amqp.Connection) {
	all := make([]*amqp.Channel, r.number("count"))
	for n := range all {
		all[n] = must(connection.Channel())
	}
	for _, each := range all {
		r.send(each, amqp.Publishing{})
		check(each.Close())
	}
}

func (r request) run() (answer string) {
	defer func() {
		if err := recover(); err != nil {
			answer = fmt.Sprint("error ", err)
		}
	}()
	connection := r.connect()
	defer connection.Close()
	channel := must(connection.Channel())
	defer channel.Close()
	switch r["op"] {
	case "declare":
		r.declare(channel)
	case "publish":
		return r.publish(channel)
	case "consume":
		return r.consume(channel)
	case "transact":
		check(channel.Tx())
		r.send(channel, amqp.Publishing{Body: []byte("no")})
		check(channel.TxRollback())
		r.send(channel, amqp.Publishing{Body: []byte("yes")})
		check(channel.TxCommit())
	case "call":
		answers := must(channel.Consume(replies, "", true, false, false, false, nil))
		r.send(channel, amqp.Publishing{ReplyTo: replies})
		return string((<-answers).Body)
	case "channels":
		r.channels(connection)
	case "listen":
		r.declare(channel)
		for got := range must(channel.Consume(r["queue"], "", true, false, false, false, nil)) {
			fmt.Println("=>", string(got.Body))
		}
		return "error the consumer has ended"
	}
	return "done"
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		r := request{}
		for field := range strings.SplitSeq(lines.Text(), "\t") {
			name, value, _ := strings.Cut(field, "=")
			r[name] = value
		}
		fmt.Println("=>", r.run())
	}
}
