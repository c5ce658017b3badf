//! Runs a hardware module's library in a child process, `registry-node key-module`.
//!
//! A vendor's library can crash, or hang while it holds its own locks. A thread could not recover
//! from either, but a process can be killed and started again.
//!
//! The child's standard input is a socket. Each message is one line: a word, a space, and a
//! payload in hexadecimal. Both sides are the same binary, so the protocol has no version.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::Shutdown;
use std::os::fd::{AsFd as _, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use data_encoding::HEXLOWER;
use registry_keys::{LoginState, ModuleError, Token, Uri, open_token};
use registry_wording::text;
use rustix::process::{Signal, getpid, kill_process};

/// How long one call to the module may take before the child process is killed.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the child process may take to close its session before it is killed.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The login states, in the order of their numbers in the protocol.
const LOGIN_STATES: [LoginState; 4] = [
    LoginState::LoggedIn,
    LoginState::Ready,
    LoginState::AfterWrongPin,
    LoginState::NoSpareAttempt,
];

fn send(mut socket: &UnixStream, word: &str, payload: &[u8]) -> io::Result<()> {
    socket.write_all([word, " ", &HEXLOWER.encode(payload), "\n"].concat().as_bytes())
}

fn receive(socket: &mut BufReader<UnixStream>) -> io::Result<(String, Vec<u8>)> {
    let mut line = String::new();
    socket.read_line(&mut line)?;
    let parts = line.strip_suffix('\n').and_then(|line| line.split_once(' '));
    let (word, digits) = parts.ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok((word.to_owned(), HEXLOWER.decode(digits.as_bytes()).map_err(io::Error::other)?))
}

fn process_ended() -> ModuleError {
    ModuleError::Failed(
        "the process that runs the PKCS#11 library ended unexpectedly: see the system's log"
            .to_owned(),
    )
}

/// A session that a child process holds. Dropping it ends that process.
struct ChildToken {
    child: Child,
    socket: BufReader<UnixStream>,
}

/// Starts a child process, which opens a session with the token that `uri` names.
pub(super) fn open_in_child(uri: &Uri) -> Result<Box<dyn Token>, ModuleError> {
    let mut token = ChildToken::spawn().map_err(|why| {
        ModuleError::Failed(text!("cannot start a process for the PKCS#11 library: {why}"))
    })?;
    token.call("open", uri.to_string().as_bytes())?;
    Ok(Box::new(token))
}

impl ChildToken {
    fn spawn() -> io::Result<Self> {
        let (socket, childs_end) = UnixStream::pair()?;
        socket.set_read_timeout(Some(CALL_TIMEOUT))?;
        socket.set_write_timeout(Some(CALL_TIMEOUT))?;
        // This path names the running binary even after an upgrade has replaced its file.
        let child = Command::new("/proc/self/exe")
            .arg0("registry-node")
            .arg("key-module")
            .stdin(OwnedFd::from(childs_end))
            // A library's debugging output could contain the PIN.
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        Ok(Self { child, socket: BufReader::new(socket) })
    }

    fn call(&mut self, word: &str, payload: &[u8]) -> Result<Vec<u8>, ModuleError> {
        let sent = send(self.socket.get_ref(), word, payload);
        match sent.and_then(|()| receive(&mut self.socket)) {
            Ok((word, payload)) => match word.as_str() {
                "ok" => Ok(payload),
                "pin-rejected" => Err(ModuleError::PinRejected),
                _ => Err(ModuleError::Failed(String::from_utf8_lossy(&payload).into_owned())),
            },
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                Err(ModuleError::Timeout(CALL_TIMEOUT.as_secs()))
            }
            Err(_) => Err(process_ended()),
        }
    }
}

impl Token for ChildToken {
    fn login_state(&mut self) -> Result<LoginState, ModuleError> {
        let number = self.call("state", &[])?.pop().ok_or_else(process_ended)?;
        LOGIN_STATES.get(usize::from(number)).copied().ok_or_else(process_ended)
    }

    fn log_in(&mut self, pin: &str) -> Result<(), ModuleError> {
        self.call("login", pin.as_bytes()).map(drop)
    }

    fn sign(&mut self, message: &[u8]) -> Result<Vec<u8>, ModuleError> {
        self.call("sign", message)
    }
}

impl Drop for ChildToken {
    fn drop(&mut self) {
        // Each of these calls fails only if the child has already ended.
        let _ = self.socket.get_ref().shutdown(Shutdown::Both);
        let began = Instant::now();
        while matches!(self.child.try_wait(), Ok(None)) && began.elapsed() < CLOSE_TIMEOUT {
            thread::sleep(EXIT_POLL_INTERVAL);
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs the child process: calls a hardware module for the parent node, until the node closes the
/// socket or ends.
///
/// # Errors
/// Fails if standard input is not a socket, or if the socket fails.
pub fn serve_key_module() -> io::Result<()> {
    let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    socket.local_addr()?;
    let mut reader = BufReader::new(socket.try_clone()?);
    let (sender, requests) = mpsc::channel();
    // A separate thread reads, so that the process ends with its parent even if the library hangs.
    thread::Builder::new().spawn(move || {
        while receive(&mut reader).is_ok_and(|request| sender.send(request).is_ok()) {}
        drop(sender);
        thread::sleep(CLOSE_TIMEOUT);
        // A normal exit would run the library's destructors, which can hang too.
        let _ = kill_process(getpid(), Signal::KILL);
    })?;
    let mut token = None;
    for (word, payload) in requests {
        match execute(&mut token, &word, &payload) {
            Ok(payload) => send(&socket, "ok", &payload),
            Err(ModuleError::PinRejected) => send(&socket, "pin-rejected", &[]),
            Err(why) => send(&socket, "failed", why.to_string().as_bytes()),
        }?;
    }
    Ok(())
}

fn execute(
    token: &mut Option<Box<dyn Token>>,
    word: &str,
    payload: &[u8],
) -> Result<Vec<u8>, ModuleError> {
    let text = String::from_utf8_lossy(payload);
    match (word, token.as_mut()) {
        ("open", None) => {
            let uri = text.parse::<Uri>().map_err(|why| ModuleError::Failed(why.to_string()))?;
            *token = Some(open_token(&uri)?);
            Ok(Vec::new())
        }
        ("state", Some(token)) => {
            let state = token.login_state()?;
            let numbered = (0..).zip(LOGIN_STATES);
            Ok(numbered.filter(|(_, it)| *it == state).map(|(number, _)| number).collect())
        }
        ("login", Some(token)) => token.log_in(&text).map(|()| Vec::new()),
        ("sign", Some(token)) => token.sign(payload),
        _ => Err(process_ended()),
    }
}
