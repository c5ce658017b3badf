//! A small S3 server on the loopback interface, with the habits and the faults of real servers.
//!
//! The bucket is always as strict as object lock and a write-once policy together. It refuses an
//! upload without a correct checksum, and it never replaces an object.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use anyhow::{Context as _, Result};
use data_encoding::BASE64;
use time::format_description::well_known::Rfc3339;
use time::macros::format_description;
use time::{Duration, OffsetDateTime};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// How the server responds to a listing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Listing {
    #[default]
    Version2,
    /// Treats a request of version 2 as a request of version 1.
    IgnoresVersion2,
    RefusesVersion2,
    /// Always returns the first page.
    IgnoresCursor,
    /// Returns a proxy's login page with the status 200.
    WebPage,
}

/// A fault that hits the first attempt of every request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Busy,
    /// Carries the request out, and closes the connection without a response.
    LostResponse,
    /// Closes the connection in the middle of the response's body.
    CutBody,
    /// Changes a bit of the request's body.
    DamagedRequest,
}

#[derive(Default)]
pub(super) struct Bucket {
    /// The content and the upload time of each object.
    pub(super) objects: BTreeMap<String, (Vec<u8>, OffsetDateTime)>,
    pub(super) listing: Listing,
    pub(super) fault: Option<Fault>,
    /// A lock protects each object whose name contains one of these texts.
    pub(super) locked: Vec<String>,
    /// Each object whose name contains one of these texts is in an archive storage class.
    pub(super) archived: Vec<String>,
    /// The access key may not send requests with this method.
    pub(super) denied_method: &'static str,
    pub(super) refuses_md5: bool,
    pub(super) has_versioning: bool,
    pub(super) clock_error: Duration,
    /// The number of attempts to replace an object.
    pub(super) replacements: usize,
    uploads: BTreeMap<String, BTreeMap<u32, Vec<u8>>>,
    attempted: BTreeSet<String>,
}

pub(super) struct MockStore {
    pub(super) endpoint: String,
    bucket: Arc<Mutex<Bucket>>,
}

impl MockStore {
    pub(super) async fn start() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let endpoint = format!("http://{}", listener.local_addr()?);
        let bucket = Arc::<Mutex<Bucket>>::default();
        let served = Arc::clone(&bucket);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(serve(client, Arc::clone(&served)));
            }
        });
        Ok(Self { endpoint, bucket })
    }

    pub(super) fn bucket(&self) -> MutexGuard<'_, Bucket> {
        self.bucket.lock().expect("the server has not panicked")
    }

    /// Returns the names of the objects that contain a text.
    pub(super) fn names(&self, text: &str) -> Vec<String> {
        self.bucket().objects.keys().filter(|name| name.contains(text)).cloned().collect()
    }
}

struct Request {
    line: String,
    method: String,
    key: String,
    query: BTreeMap<String, String>,
    headers: BTreeMap<String, String>,
    body: Vec<u8>,
}

struct Response {
    status: u16,
    headers: Vec<String>,
    body: Vec<u8>,
}

fn ok(body: impl Into<Vec<u8>>) -> Response {
    Response { status: 200, headers: Vec::new(), body: body.into() }
}

fn error(status: u16, code: &str) -> Response {
    Response { status, ..ok(format!("<Error><Code>{code}</Code></Error>")) }
}

fn http_date(time: OffsetDateTime) -> String {
    let form = format_description!(
        "[weekday repr:short], [day] [month repr:short] [year] [hour]:[minute]:[second] GMT"
    );
    time.format(form).expect("a date")
}

/// Serves one request, and closes the connection.
async fn serve(client: TcpStream, bucket: Arc<Mutex<Bucket>>) -> Result<()> {
    let mut client = BufReader::new(client);
    let request = read_request(&mut client).await?;
    let bytes = bucket.lock().expect("the test has not panicked").exchange(request);
    Ok(client.write_all(&bytes).await?)
}

async fn read_request(client: &mut BufReader<TcpStream>) -> Result<Request> {
    let (mut lines, mut headers) = (client.lines(), BTreeMap::new());
    let line = lines.next_line().await?.context("a request")?;
    while let Some((name, value)) = lines.next_line().await?.context("a line")?.split_once(": ") {
        headers.insert(name.to_ascii_lowercase(), value.to_owned());
    }
    let mut body = vec![0; headers.get("content-length").map_or(Ok(0), |text| text.parse())?];
    lines.into_inner().read_exact(&mut body).await?;
    let mut words = line.split(' ');
    let (method, target) = words.next().zip(words.next()).context("a method and a target")?;
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let query = query.split('&').filter_map(|pair| pair.split_once('='));
    let query = query.map(|(name, value)| (name.to_owned(), value.replace("%2F", "/"))).collect();
    let key = path.splitn(3, '/').nth(2).unwrap_or_default().to_owned();
    Ok(Request { method: method.to_owned(), key, query, headers, body, line })
}

impl Bucket {
    fn now(&self) -> OffsetDateTime {
        OffsetDateTime::now_utc() + self.clock_error
    }

    /// Returns the bytes that the client receives.
    fn exchange(&mut self, mut request: Request) -> Vec<u8> {
        let id = format!("{} {:?}", request.line, request.headers.get("range"));
        let fault = self.fault.filter(|_| !self.attempted.remove(&id));
        self.attempted.extend(fault.map(|_| id));
        if let (Some(Fault::DamagedRequest), "PUT") = (fault, request.method.as_str()) {
            request.body[0] ^= 1;
        }
        let Response { status, mut headers, mut body } = match fault {
            Some(Fault::Busy) => error(503, "SlowDown"),
            _ => self.respond(request),
        };
        headers.push(format!("Content-Length: {}\r\nDate: {}", body.len(), http_date(self.now())));
        match fault {
            Some(Fault::LostResponse) => return Vec::new(),
            // The rest of a download is cut too, until it is short.
            Some(Fault::CutBody) if status != 206 || body.len() > 500 => {
                body.truncate(body.len() * 9 / 10);
            }
            _ => {}
        }
        let headers = headers.join("\r\n");
        let head = format!("HTTP/1.1 {status} -\r\nConnection: close\r\nETag: \"1\"\r\n{headers}");
        [head.as_bytes(), b"\r\n\r\n", &body].concat()
    }

    fn respond(&mut self, request: Request) -> Response {
        let Request { method, key, query, headers, .. } = &request;
        if method == self.denied_method || !headers.contains_key("authorization") {
            return error(403, "AccessDenied");
        }
        match (method.as_str(), query.get("uploadId")) {
            ("GET", _) if query.contains_key("versioning") => {
                let status = if self.has_versioning { "<Status>Enabled</Status>" } else { "" };
                ok(format!("<VersioningConfiguration>{status}</VersioningConfiguration>"))
            }
            ("GET", _) if key.is_empty() => self.list(query),
            ("GET", _) if self.archived.iter().any(|text| key.contains(text)) => {
                error(403, "InvalidObjectState")
            }
            ("GET", _) => self.get(key, headers.get("range")),
            ("PUT", _) => self.put(request),
            ("POST", None) => {
                self.uploads.insert(key.clone(), BTreeMap::new());
                ok("<Result><UploadId>1</UploadId></Result>")
            }
            ("POST", Some(_)) => match self.uploads.remove(key) {
                Some(parts) => self.store(key.clone(), parts.into_values().flatten().collect()),
                None => error(404, "NoSuchUpload"),
            },
            (_, Some(_)) => self.uploads.remove(key).map_or(error(404, "NoSuchUpload"), |_| ok("")),
            _ if self.locked.iter().any(|text| key.contains(text)) => error(409, "FileImmutable"),
            _ => {
                self.objects.remove(key);
                ok("")
            }
        }
    }

    fn get(&self, key: &str, range: Option<&String>) -> Response {
        let Some((content, time)) = self.objects.get(key) else { return error(404, "NoSuchKey") };
        let mut headers = vec![format!("Last-Modified: {}", http_date(*time))];
        let first = range.and_then(|it| it.strip_prefix("bytes=")?.strip_suffix('-')?.parse().ok());
        let Some::<usize>(first) = first else { return Response { headers, ..ok(&content[..]) } };
        let length = content.len();
        headers.push(format!("Content-Range: bytes {first}-{}/{length}", length - 1));
        Response { status: 206, headers, body: content[first..].to_vec() }
    }

    fn put(&mut self, Request { key, query, headers, body, .. }: Request) -> Response {
        let md5 = headers.get("content-md5").filter(|_| !self.refuses_md5);
        let (sent, actual) = match (md5, headers.get("x-amz-checksum-sha256")) {
            (Some(sent), _) => (sent, <md5::Md5 as md5::Digest>::digest(&body).to_vec()),
            (_, Some(sent)) => (sent, <sha2::Sha256 as sha2::Digest>::digest(&body).to_vec()),
            _ => return error(400, "InvalidRequest"),
        };
        if *sent != BASE64.encode(&actual) {
            return error(400, "BadDigest");
        }
        let Some(number) = query.get("partNumber") else { return self.store(key, body) };
        self.uploads.entry(key).or_default().insert(number.parse().expect("a number"), body);
        ok("")
    }

    fn store(&mut self, key: String, content: Vec<u8>) -> Response {
        if self.objects.contains_key(&key) {
            self.replacements += 1;
            return error(409, "FileImmutable");
        }
        self.objects.insert(key, (content, self.now()));
        ok("<Result><ETag>1</ETag></Result>")
    }

    /// Returns at most five names, so that every listing has several pages.
    fn list(&self, query: &BTreeMap<String, String>) -> Response {
        let value = |name: &str| query.get(name).map_or("", String::as_str);
        let (after, has_token) = match (self.listing, value("list-type")) {
            (Listing::WebPage, _) => return ok("<html><body>Please log in</body></html>"),
            (Listing::RefusesVersion2, "2") => return error(501, "NotImplemented"),
            (Listing::IgnoresCursor, _) => ("", false),
            (Listing::Version2, "2") => {
                (value("continuation-token").max(value("start-after")), true)
            }
            _ => (value("marker"), false),
        };
        let is_listed = |key: &str| key.starts_with(value("prefix")) && key > after;
        let mut listed = self.objects.iter().filter(|(key, _)| is_listed(key));
        let limit = value("max-keys").parse().unwrap_or(usize::MAX).min(5);
        let page: Vec<_> = listed.by_ref().take(limit).collect();
        let is_truncated = listed.next().is_some();
        let mut elements = vec![format!("<IsTruncated>{is_truncated}</IsTruncated>")];
        if let Some((last, _)) = page.last().filter(|_| is_truncated && has_token) {
            elements.push(format!("<NextContinuationToken>{last}</NextContinuationToken>"));
        }
        elements.extend(page.iter().map(|(key, (_, time))| {
            let time = time.format(&Rfc3339).expect("a time");
            format!("<Contents><Key>{key}</Key><LastModified>{time}</LastModified></Contents>")
        }));
        ok(format!("<ListBucketResult>{}</ListBucketResult>", elements.concat()))
    }
}
