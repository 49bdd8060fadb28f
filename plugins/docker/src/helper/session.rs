//! The conversation with one running helper. Calls and streams share its standard input and output.

use std::collections::{HashMap, HashSet};
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_helper::frame::{
    CHUNK, Frame, HEADER, Kind, VERSION, WINDOW, join_fields, split_fields,
};
use banquet_macros::async_trait;
use banquet_sdk::{Error, Exchange, ExchangeFailure, PortStream, Relay, Result, wording};
use banquet_system::tasks;
use bollard::container::LogOutput;
use bytes::Bytes;
use futures::{StreamExt, future};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream};
use tokio::sync::{Semaphore, mpsc};
use tokio_util::io::StreamReader;
use tokio_util::task::AbortOnDropHandle;

use crate::access::exec::Frames;
use crate::engine::client::lock;

/// How long a helper may take for an answer, beyond the time limit of the call itself.
const GRACE: Duration = Duration::from_secs(20);
/// The most bytes of the helper's standard error that an error shows.
const MAX_STDERR: usize = 2000;

/// The error of a helper that ended while it was in use, until somebody takes it.
#[derive(Clone, Debug, Default)]
pub struct Interruption(Arc<Mutex<Option<Error>>>);

impl Interruption {
    pub fn take(&self) -> Option<Error> {
        lock(&self.0).take()
    }
}

/// Dropping it ends the helper.
#[derive(Debug)]
pub struct Session {
    shared: Arc<Shared>,
    _task: AbortOnDropHandle<()>,
}

#[derive(Debug)]
struct Shared {
    container: String,
    outgoing: mpsc::UnboundedSender<Frame>,
    calls: Mutex<Calls>,
    stderr: Mutex<String>,
    interruption: Interruption,
}

#[derive(Debug, Default)]
struct Calls {
    last_id: u32,
    /// Where the frames of each call go, and the room in the window of its stream.
    open: HashMap<u32, (mpsc::UnboundedSender<Frame>, Arc<Semaphore>)>,
    /// The open calls that a step depends on.
    essential: HashSet<u32>,
    /// Why the helper cannot be used any more.
    ended: Option<String>,
}

/// A call or stream. Dropping it frees its resources on both sides.
struct Call {
    shared: Arc<Shared>,
    id: u32,
    credits: Arc<Semaphore>,
    is_stream: bool,
}

impl Drop for Call {
    fn drop(&mut self) {
        let mut calls = lock(&self.shared.calls);
        calls.open.remove(&self.id);
        calls.essential.remove(&self.id);
        if self.is_stream {
            self.send(Kind::Close, Vec::new());
        }
    }
}

impl Call {
    fn send(&self, kind: Kind, payload: Vec<u8>) {
        // If the helper has ended, the caller learns it from the answer.
        let _ = self
            .shared
            .outgoing
            .send(Frame::new(kind, self.id, payload));
    }
}

impl Shared {
    /// Fails all calls, and keeps the first reason.
    fn end(&self, reason: String) -> Error {
        let mut calls = lock(&self.calls);
        let reason = calls.ended.get_or_insert(reason);
        let (name, stderr) = (&self.container, lock(&self.stderr));
        let separator = if stderr.is_empty() { "" } else { ": " };
        let message = format!("the helper container {name} {reason}{separator}{stderr}");
        let error = Error::machine(message.trim()).hint(
            "The kitchen reaches the members through it, so this says nothing about them. Was it \
             killed, did the engine restart, or did the connection to the engine break?",
        );
        if !std::mem::take(&mut calls.essential).is_empty() {
            *lock(&self.interruption.0) = Some(error.clone());
        }
        for (_, (_, credits)) in calls.open.drain() {
            credits.close();
        }
        error
    }

    fn lost(&self) -> Error {
        self.end("has ended".into())
    }

    fn dispatch(&self, frame: Frame) {
        let calls = lock(&self.calls);
        let Some((frames, credits)) = calls.open.get(&frame.id) else {
            return;
        };
        match frame.kind {
            Kind::Ack => return credits.add_permits(1),
            Kind::Close => credits.close(),
            _ => {}
        }
        let _ = frames.send(frame);
    }
}

async fn read_frame(output: &mut (impl AsyncRead + Unpin)) -> io::Result<Frame> {
    let mut header = [0; HEADER];
    output.read_exact(&mut header).await?;
    let mut frame = Frame::from_header(header)?;
    output.read_exact(&mut frame.payload).await?;
    Ok(frame)
}

fn standard_output(output: Frames, shared: Arc<Shared>) -> impl AsyncRead + Unpin + Send {
    StreamReader::new(output.filter_map(move |piece| {
        future::ready(match piece {
            Ok(LogOutput::StdErr { message }) => {
                let mut stderr = lock(&shared.stderr);
                let room = MAX_STDERR.saturating_sub(stderr.len()).min(message.len());
                stderr.push_str(&String::from_utf8_lossy(&message[..room]));
                None
            }
            other => Some(other.map(LogOutput::into_bytes).map_err(io::Error::other)),
        })
    }))
}

async fn carry_frames(
    shared: Arc<Shared>,
    mut output: impl AsyncRead + Unpin,
    mut input: Pin<Box<dyn AsyncWrite + Send>>,
    mut outgoing: mpsc::UnboundedReceiver<Frame>,
) {
    let receive = async {
        while let Ok(frame) = read_frame(&mut output).await {
            shared.dispatch(frame);
        }
    };
    let send = async {
        while let Some(frame) = outgoing.recv().await {
            input.write_all(&frame.encode()).await?;
            input.flush().await?;
        }
        io::Result::Ok(())
    };
    tokio::select! {
        () = receive => {}
        _ = send => {}
    }
    shared.lost();
}

type Answer = std::result::Result<Vec<u8>, String>;

fn check_answer(answer: Answer) -> Result<Vec<u8>> {
    answer.map_err(|reason| Error::machine(format!("the helper container failed: {reason}")))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Step,
    Background,
}

impl Session {
    /// Waits until the helper in `container` is ready.
    pub async fn open(
        container: String,
        output: Frames,
        input: Pin<Box<dyn AsyncWrite + Send>>,
        interruption: Interruption,
    ) -> Result<Self> {
        let (outgoing, queue) = mpsc::unbounded_channel();
        let shared = Arc::new(Shared {
            container,
            outgoing,
            calls: Mutex::default(),
            stderr: Mutex::default(),
            interruption,
        });
        let mut output = standard_output(output, shared.clone());
        match tokio::time::timeout(GRACE, read_frame(&mut output)).await {
            Ok(Ok(frame)) if frame == Frame::new(Kind::Ready, VERSION, []) => {}
            Ok(Ok(_)) => return Err(shared.end("runs a program of another version".into())),
            _ => return Err(shared.end("did not start".into())),
        }
        let task = tasks::spawn(carry_frames(shared.clone(), output, input, queue));
        Ok(Self {
            shared,
            _task: AbortOnDropHandle::new(task),
        })
    }

    /// The name of the helper's container.
    pub fn container(&self) -> &str {
        &self.shared.container
    }

    pub fn is_open(&self) -> bool {
        !self.shared.outgoing.is_closed() && lock(&self.shared.calls).ended.is_none()
    }

    /// Sends a call and waits for its answer. Further frames of the call come through the receiver.
    async fn begin(
        &self,
        kind: Kind,
        payload: Vec<u8>,
        timeout: Duration,
        purpose: Purpose,
    ) -> Result<(Answer, Call, mpsc::UnboundedReceiver<Frame>)> {
        let (sender, mut frames) = mpsc::unbounded_channel();
        let credits = Arc::new(Semaphore::new(WINDOW));
        let id = {
            let mut calls = lock(&self.shared.calls);
            calls.last_id = calls.last_id.wrapping_add(1);
            let id = calls.last_id;
            calls.open.insert(id, (sender, credits.clone()));
            if purpose == Purpose::Step {
                calls.essential.insert(id);
            }
            id
        };
        if !self.is_open() {
            return Err(self.shared.lost());
        }
        let call = Call {
            shared: self.shared.clone(),
            id,
            credits,
            is_stream: kind == Kind::Connect,
        };
        call.send(kind, payload);
        let limit = timeout.saturating_add(GRACE);
        let answer = match tokio::time::timeout(limit, frames.recv()).await {
            Ok(Some(frame)) if frame.kind == Kind::Done => Ok(frame.payload),
            Ok(Some(frame)) => Err(String::from_utf8_lossy(&frame.payload).into_owned()),
            Ok(None) => return Err(self.shared.lost()),
            Err(_) => {
                let reason = format!("did not answer within {}", wording::time(limit));
                return Err(self.shared.end(reason));
            }
        };
        Ok((answer, call, frames))
    }

    async fn call(&self, kind: Kind, payload: Vec<u8>, timeout: Duration) -> Result<Vec<u8>> {
        check_answer(self.begin(kind, payload, timeout, Purpose::Step).await?.0)
    }

    /// A call during which the helper may end without an [`Interruption`], as it does when its
    /// member is destroyed.
    pub async fn call_in_background(&self, kind: Kind, payload: Vec<u8>) -> Result<Vec<u8>> {
        let call = self.begin(kind, payload, Duration::ZERO, Purpose::Background);
        check_answer(call.await?.0)
    }

    /// Opens a stream to `target`. The inner error says why the target did not accept it.
    pub async fn connect(
        self: Arc<Self>,
        target: SocketAddr,
        timeout: Duration,
    ) -> Result<std::result::Result<Box<dyn PortStream>, String>> {
        let payload = addressed(target, timeout, &[]);
        let (answer, call, frames) = self
            .begin(Kind::Connect, payload, timeout, Purpose::Step)
            .await?;
        Ok(answer.map(|_| {
            // The stream keeps the helper running.
            let stream = Arc::new((call, self));
            let (writer, pipe) = tokio::io::duplex(CHUNK);
            tasks::spawn(send_stream(pipe, stream.clone()));
            Box::new(tokio::io::join(receive_stream(frames, stream), writer)) as _
        }))
    }

    /// A port of the helper at which the first client reads `greeting`.
    pub async fn listen(&self, greeting: &[u8]) -> Result<u16> {
        let port = self
            .call(Kind::Listen, greeting.into(), Duration::ZERO)
            .await?;
        let port = String::from_utf8_lossy(&port).parse();
        port.map_err(|_| self.shared.end("sent an invalid port".into()))
    }

    /// The kernel's replies to netlink `messages`.
    pub async fn netlink(&self, protocol: u8, messages: &[u8]) -> Result<Vec<u8>> {
        let payload = join_fields(&[&protocol.to_string()], messages);
        self.call(Kind::Netlink, payload, Duration::ZERO).await
    }

    pub async fn read_file(&self, path: &str) -> Result<String> {
        let read = self.call(Kind::ReadFile, path.into(), Duration::ZERO).await;
        let bytes = read.map_err(|error| error.while_doing(format!("read {path}")))?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    pub async fn write_file(&self, path: &str, text: &str) -> Result<()> {
        let payload = join_fields(&[path], text.as_bytes());
        let written = self.call(Kind::WriteFile, payload, Duration::ZERO).await;
        written
            .map(drop)
            .map_err(|error| error.while_doing(format!("write {path}")))
    }
}

#[async_trait]
impl Relay for Session {
    async fn open_stream(
        self: Arc<Self>,
        target: SocketAddr,
        timeout: Duration,
    ) -> Result<std::result::Result<Box<dyn PortStream>, ExchangeFailure>> {
        Ok(self
            .connect(target, timeout)
            .await?
            .map_err(ExchangeFailure::Connect))
    }

    async fn exchange(
        &self,
        target: SocketAddr,
        request: &[u8],
        timeout: Duration,
    ) -> Result<Exchange> {
        let payload = addressed(target, timeout, request);
        let answer = self.call(Kind::Exchange, payload, timeout).await?;
        let ([micros, outcome], bytes) = split_fields(&answer)?;
        Ok(Exchange {
            took: Duration::from_micros(micros.parse().map_err(io::Error::other)?),
            response: match outcome {
                "response" => Ok(bytes.into()),
                "timeout" => Err(ExchangeFailure::Timeout),
                _ => Err(ExchangeFailure::Connect(
                    String::from_utf8_lossy(bytes).into(),
                )),
            },
        })
    }
}

fn addressed(target: SocketAddr, timeout: Duration, rest: &[u8]) -> Vec<u8> {
    // The helper adds it to the present time, and refuses zero.
    let micros = timeout
        .as_micros()
        .clamp(1, u128::from(u32::MAX) * 1_000_000);
    join_fields(&[&target.to_string(), &micros.to_string()], rest)
}

type Stream = Arc<(Call, Arc<Session>)>;

/// Ends when the user of the stream shuts it down or drops it, or when the helper closes it.
async fn send_stream(mut pipe: DuplexStream, stream: Stream) {
    let (call, mut buffer) = (&stream.0, vec![0; CHUNK]);
    while let Ok(length @ 1..) = pipe.read(&mut buffer).await {
        let Ok(credit) = call.credits.acquire().await else {
            return;
        };
        credit.forget();
        call.send(Kind::Data, buffer[..length].into());
    }
    call.send(Kind::End, Vec::new());
}

fn receive_stream(
    mut frames: mpsc::UnboundedReceiver<Frame>,
    stream: Stream,
) -> impl AsyncRead + Unpin + Send {
    let chunks = futures::stream::poll_fn(move |context| {
        let call = &stream.0;
        frames.poll_recv(context).map(|frame| match frame {
            Some(frame) if frame.kind == Kind::Data => {
                call.send(Kind::Ack, Vec::new());
                Some(Ok(Bytes::from(frame.payload)))
            }
            Some(frame) if frame.kind == Kind::End => None,
            Some(_) => Some(Err(io::ErrorKind::ConnectionReset.into())),
            None => Some(Err(io::Error::other(call.shared.lost().message))),
        })
    });
    StreamReader::new(chunks.fuse())
}
