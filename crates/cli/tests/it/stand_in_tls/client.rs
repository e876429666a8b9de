//! A TLS client for HTTP/1 and gRPC.

use std::io::{BufRead as _, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt as _, Full};
use hyper::Request;
use hyper::body::Bytes;
use hyper::client::conn::http2::handshake;
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{
    ClientConfig, ClientConnection, RootCertStore, StreamOwned, SupportedProtocolVersion,
};
use tokio_rustls::TlsConnector;

pub(super) const OK: &str = "HTTP/1.1 200 OK";
const PATIENCE: Duration = Duration::from_secs(20);

#[derive(Clone)]
pub(super) struct Client(ClientConfig);

impl Client {
    /// Trusts `ca.pem`, and presents the named certificate unless the name is empty.
    pub(super) fn new(folder: &Path, name: &str) -> Client {
        Client::with_versions(folder, name, rustls::ALL_VERSIONS)
    }

    pub(super) fn with_versions(
        folder: &Path,
        name: &str,
        versions: &[&'static SupportedProtocolVersion],
    ) -> Client {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(folder.join("ca.pem")).unwrap()).unwrap();
        #[expect(deprecated, reason = "only for its lack of post-quantum algorithms")]
        let builder =
            ClientConfig::builder_with_provider(rustls::crypto::ring::default_provider().into());
        let builder =
            builder.with_protocol_versions(versions).unwrap().with_root_certificates(roots);
        if name.is_empty() {
            return Client(builder.with_no_client_auth());
        }
        let chain = CertificateDer::pem_file_iter(folder.join(format!("{name}.pem"))).unwrap();
        let key = PrivateKeyDer::from_pem_file(folder.join(format!("{name}.key"))).unwrap();
        Client(builder.with_client_auth_cert(chain.map(Result::unwrap).collect(), key).unwrap())
    }

    pub(super) fn over<S: Read + Write>(&self, stream: S) -> StreamOwned<ClientConnection, S> {
        let connection =
            ClientConnection::new(self.offering(b"http/1.1"), "localhost".try_into().unwrap());
        StreamOwned::new(connection.unwrap(), stream)
    }

    pub(super) fn connect(&self, address: &str) -> StreamOwned<ClientConnection, TcpStream> {
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        stream.set_nodelay(true).unwrap();
        self.over(stream)
    }

    /// Whether a new connection gets a response.
    pub(super) fn is_served(&self, address: &str) -> bool {
        get(&mut self.connect(address), "/version").is_some_and(|status| status == OK)
    }

    /// Makes a gRPC call, and returns its status code.
    pub(super) fn call(
        &self,
        address: &str,
        method: &str,
        message: &[u8],
        token: Option<&str>,
    ) -> u8 {
        let length = u32::try_from(message.len()).unwrap().to_be_bytes();
        let body = Full::new(Bytes::from([&[0], &length[..], message].concat()));
        let mut request = Request::post(format!("https://localhost/etcdserverpb.{method}"))
            .header("content-type", "application/grpc");
        if let Some(token) = token {
            request = request.header("token", token);
        }
        let call = async {
            let stream = tokio::net::TcpStream::connect(address).await.unwrap();
            stream.set_nodelay(true).unwrap();
            let connector = TlsConnector::from(self.offering(b"h2"));
            let stream = connector.connect("localhost".try_into().unwrap(), stream).await.unwrap();
            assert_eq!(stream.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));
            let (mut sender, connection) =
                handshake(TokioExecutor::new(), TokioIo::new(stream)).await.unwrap();
            tokio::spawn(connection);
            let (head, body) =
                sender.send_request(request.body(body).unwrap()).await.unwrap().into_parts();
            let body = body.collect().await.unwrap();
            body.trailers().unwrap_or(&head.headers)["grpc-status"]
                .to_str()
                .unwrap()
                .parse()
                .unwrap()
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async { tokio::time::timeout(PATIENCE, call).await }).unwrap()
    }

    fn offering(&self, protocol: &[u8]) -> Arc<ClientConfig> {
        let mut config = self.0.clone();
        config.alpn_protocols = vec![protocol.to_vec()];
        Arc::new(config)
    }
}

/// Returns the status line, or `None` if the connection breaks.
pub(super) fn get(stream: &mut (impl Read + Write), path: &str) -> Option<String> {
    stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").as_bytes()).ok()?;
    response(stream)
}

/// Reads a response and returns its status line.
pub(super) fn response(stream: &mut impl Read) -> Option<String> {
    let mut reader = BufReader::new(stream);
    let lines = reader.by_ref().lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: "))?;
    reader.read_exact(&mut vec![0; length.parse().unwrap()]).ok()?;
    head.into_iter().next()
}
