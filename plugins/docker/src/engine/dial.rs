//! Opens a plain stream to an engine, for requests that the API client does not make itself.

use std::io;
use std::path::Path;
use std::sync::Arc;

use banquet_sdk::PortStream;
use banquet_system::os::socket;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::endpoint::Endpoint;
use super::tls_client;

/// `address` is the value of `DOCKER_HOST` for `endpoint`. For `ssh://`, that is the socket of the tunnel.
pub async fn dial(address: &str, endpoint: &Endpoint) -> io::Result<Box<dyn PortStream>> {
    let Some(server) = find_server(address) else {
        let (_, path) = address.split_once("://").unwrap_or_default();
        return Ok(Box::new(socket::connect(Path::new(path)).await?));
    };
    let stream = TcpStream::connect(server).await?;
    // If the server has already reset the connection, macOS says "Invalid argument", which hides that.
    let _ = stream.set_nodelay(true);
    let Some((certificates, host)) = endpoint.certificates.as_ref().zip(endpoint.remote_host())
    else {
        return Ok(Box::new(stream));
    };
    let configuration = tls_client::configuration(certificates).map_err(io::Error::other)?;
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    let connector = TlsConnector::from(Arc::new(configuration));
    Ok(Box::new(connector.connect(name, stream).await?))
}

/// The `HOST:PORT` of an address with `tcp://`.
pub fn find_server(address: &str) -> Option<&str> {
    address.strip_prefix("tcp://")?.split('/').next()
}
