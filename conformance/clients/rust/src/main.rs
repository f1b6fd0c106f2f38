//! Answers requests (../README.md) with lapin.
use futures_lite::StreamExt;
use lapin::options::*;
use lapin::tcp::{OwnedIdentity, OwnedTLSConfig};
use lapin::types::{AMQPValue, FieldTable, ShortString};
use lapin::{BasicProperties, Channel, Confirmation, Connection, ConnectionProperties, Consumer, ExchangeKind};
use std::{collections::HashMap, fs, time::Duration};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const REPLIES: &str = "amq.rabbitmq.reply-to";

struct Request<'a>(HashMap<&'a str, &'a str>);

fn table(key: &str, value: AMQPValue) -> FieldTable {
    let mut table = FieldTable::default();
    table.insert(key.into(), value);
    table
}

async fn without_acks(channel: &Channel, queue: &str) -> Result<Consumer> {
    let options = BasicConsumeOptions { no_ack: true, ..Default::default() };
    Ok(channel.basic_consume(queue.into(), "only".into(), options, FieldTable::default()).await?)
}

impl Request<'_> {
    fn text(&self, name: &str) -> ShortString {
        self.0[name].into()
    }

    async fn connect(&self) -> Result<Connection> {
        let files = fs::read(self.0["cert"]).ok().zip(fs::read(self.0["key"]).ok());
        let tls = OwnedTLSConfig {
            identity: files.map(|(pem, key)| OwnedIdentity::PKCS8 { pem, key }),
            cert_chain: fs::read_to_string(self.0["ca"]).ok(),
        };
        let mut properties = ConnectionProperties::default();
        if self.0["op"] == "listen" {
            properties = properties
                .enable_auto_recover()
                .configure_backoff(|backoff| backoff.with_max_delay(Duration::from_secs(1)).with_max_times(100));
        }
        let uri = format!("{}?heartbeat={}", self.0["uri"], self.0["heartbeat"]);
        Ok(Connection::connect_with_config(&uri, properties, tls, lapin::runtime::default_runtime()?).await?)
    }

    async fn send(&self, channel: &Channel, body: &[u8], properties: BasicProperties) -> Result<Confirmation> {
        let options = BasicPublishOptions { mandatory: true, ..Default::default() };
        Ok(channel.basic_publish("".into(), self.text("queue"), options, body, properties).await?.await?)
    }

    async fn declare(&self, channel: &Channel) -> Result<String> {
        let (exchange, queue, none) = (self.text("exchange"), self.text("queue"), FieldTable::default);
        let durable = ExchangeDeclareOptions { durable: true, ..Default::default() };
        channel.exchange_declare(exchange.clone(), ExchangeKind::Custom(self.0["type"].into()), durable, none()).await?;
        let durable = QueueDeclareOptions { durable: true, ..Default::default() };
        channel.queue_declare(queue.clone(), durable, table("x-queue-type", AMQPValue::LongString("quorum".into()))).await?;
        channel.queue_bind(queue, exchange, self.text("routing"), Default::default(), none()).await?;
        Ok("done".into())
    }

    async fn publish(&self, channel: &Channel) -> Result<String> {
        channel.confirm_select(Default::default()).await?;
        let properties = BasicProperties::default()
            .with_delivery_mode(2)
            .with_correlation_id("c-1".into())
            .with_headers(table("trace", AMQPValue::LongString("t-1".into())));
        Ok(match self.send(channel, &fs::read(self.0["file"])?, properties).await? {
            Confirmation::Ack(None) => "ack".into(),
            Confirmation::Ack(Some(_)) => "returned".into(),
            _ => "nack".into(),
        })
    }

    async fn consume(&self, channel: &Channel) -> Result<String> {
        channel.basic_qos(1, Default::default()).await?;
        let offset = self.0["offset"].parse().map(|n| table("x-stream-offset", AMQPValue::LongLongInt(n)));
        let mut consumer =
            channel.basic_consume(self.text("queue"), "only".into(), Default::default(), offset.unwrap_or_default()).await?;
        let got = consumer.next().await.ok_or("cancelled")??;
        fs::write(self.0["file"], &got.data)?;
        match self.0["settle"] {
            "ack" => got.ack(Default::default()).await?,
            other => got.reject(BasicRejectOptions { requeue: other == "requeue" }).await?,
        };
        channel.basic_cancel("only".into(), Default::default()).await?;
        let id = got.properties.correlation_id().as_ref().ok_or("no correlation id")?;
        let trace = got.properties.headers().as_ref().and_then(|all| all.inner().get("trace")?.as_long_string());
        Ok(format!("{} {id} {}", u8::from(got.redelivered), trace.ok_or("no header")?))
    }

    async fn transact(&self, channel: &Channel) -> Result<String> {
        channel.tx_select().await?;
        self.send(channel, b"no", Default::default()).await?;
        channel.tx_rollback().await?;
        self.send(channel, b"yes", Default::default()).await?;
        channel.tx_commit().await?;
        Ok("done".into())
    }

    async fn call(&self, channel: &Channel) -> Result<String> {
        let mut answers = without_acks(channel, REPLIES).await?;
        self.send(channel, b"{}", BasicProperties::default().with_reply_to(REPLIES.into())).await?;
        Ok(String::from_utf8(answers.next().await.ok_or("cancelled")??.data)?)
    }

    async fn channels(&self, connection: &Connection) -> Result<String> {
        let mut all = Vec::new();
        for _ in 0..self.0["count"].parse()? {
            all.push(connection.create_channel().await?);
        }
        for each in all {
            self.send(&each, b"x", Default::default()).await?;
            each.close(200, "".into()).await?;
        }
        Ok("done".into())
    }

    async fn listen(&self, channel: &Channel) -> Result<String> {
        self.declare(channel).await?;
        let mut consumer = without_acks(channel, self.0["queue"]).await?;
        while let Some(delivery) = consumer.next().await {
            match delivery {
                Ok(got) => println!("=> {}", String::from_utf8(got.data)?),
                Err(error) => eprintln!("{error}"),
            }
        }
        Err("the consumer has ended".into())
    }

    async fn run(&self) -> Result<String> {
        let connection = self.connect().await?;
        let channel = connection.create_channel().await?;
        let answer = match self.0["op"] {
            "declare" => self.declare(&channel).await,
            "publish" => self.publish(&channel).await,
            "consume" => self.consume(&channel).await,
            "transact" => self.transact(&channel).await,
            "call" => self.call(&channel).await,
            "channels" => self.channels(&connection).await,
            _ => self.listen(&channel).await,
        }?;
        connection.close(200, "".into()).await?;
        Ok(answer)
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    for line in std::io::stdin().lines() {
        let line = line?;
        let request = Request(line.split('\t').filter_map(|field| field.split_once('=')).collect());
        println!("=> {}", request.run().await.unwrap_or_else(|error| format!("error {error}")));
    }
    Ok(())
}
