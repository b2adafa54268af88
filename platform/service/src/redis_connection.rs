//! Connects to Redis.

use std::time::Duration;

use redis::{
    Client, IntoConnectionInfo, RedisResult,
    aio::{ConnectionManager, ConnectionManagerConfig},
    cmd,
    io::tcp::TcpSettings,
};

/// Longest silence of a server that has a command. By default, Linux uses a broken connection for
/// 15 minutes.
#[cfg(target_os = "linux")]
const DEAD_PEER_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns a connection that opens at its first command, and again after it broke. `limit` is the
/// time limit of a command, and of connecting.
pub fn connect_redis(url: &str, limit: Duration) -> RedisResult<ConnectionManager> {
    let tcp = TcpSettings::default().set_nodelay(true);
    #[cfg(target_os = "linux")]
    let tcp = tcp.set_user_timeout(DEAD_PEER_TIMEOUT);
    let config = ConnectionManagerConfig::new()
        .set_response_timeout(Some(limit))
        .set_connection_timeout(Some(limit))
        .set_number_of_retries(0);
    ConnectionManager::new_lazy_with_config(
        Client::open(url.into_connection_info()?.set_tcp_settings(tcp))?,
        config,
    )
}

/// Closes the connection, so that the next command looks for the server again. Call this after
/// `READONLY`: a managed Redis can make its primary a replica and keep the connections open.
pub async fn reconnect_redis(redis: &mut ConnectionManager) {
    // The server closes the connection after this command, and the client notices that at the next
    // one. So both may fail.
    let _: RedisResult<()> = cmd("QUIT").query_async(redis).await;
    let _: RedisResult<()> = cmd("PING").query_async(redis).await;
}
