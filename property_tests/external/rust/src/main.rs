//! The crate etcd-client against a real server: what its users write, watch, lease and lock, and how they log in.
//!
//! usage: lockstep-interop http://HOST:PORT      of a server where nobody has enabled authentication yet

use std::time::Duration;

use etcd_client::{
    Client, Compare, CompareOp, ConnectOptions, DeleteOptions, Error, EventType, GetOptions,
    Permission, PutOptions, Txn, TxnOp, WatchOptions,
};

const PATIENCE: Duration = Duration::from_secs(30);

async fn keys(client: &mut Client) -> Result<(), Error> {
    client.put("keys/a", "1", None).await?;
    client.put("keys/b", "2", None).await?;
    let found = client
        .get("keys/", Some(GetOptions::new().with_prefix()))
        .await?;
    let values: Vec<&str> = found
        .kvs()
        .iter()
        .map(|kv| kv.value_str().unwrap())
        .collect();
    assert_eq!(values, ["1", "2"]);
    let swap = Txn::new()
        .when([Compare::value("keys/a", CompareOp::Equal, "1")])
        .and_then([
            TxnOp::put("keys/a", "3", None),
            TxnOp::delete("keys/b", None),
        ])
        .or_else([TxnOp::get("keys/a", None)]);
    assert!(client.txn(swap.clone()).await?.succeeded());
    assert!(!client.txn(swap).await?.succeeded());
    let gone = client
        .delete(
            "keys/",
            Some(DeleteOptions::new().with_prefix().with_prev_key()),
        )
        .await?;
    assert_eq!((gone.deleted(), gone.prev_kvs()[0].value_str()?), (1, "3"));
    Ok(())
}

async fn watches_and_leases(client: &mut Client) -> Result<(), Error> {
    let mut events = client
        .watch("watched/", Some(WatchOptions::new().with_prefix()))
        .await?;
    let lease = client.lease_grant(60, None).await?.id();
    client
        .put(
            "watched/a",
            "here",
            Some(PutOptions::new().with_lease(lease)),
        )
        .await?;
    let (mut keeper, mut renewals) = client.lease_keep_alive(lease).await?;
    keeper.keep_alive().await?;
    assert_eq!(renewals.message().await?.expect("a renewal").ttl(), 60);
    client.lease_revoke(lease).await?;
    let mut told = Vec::new();
    while told.len() < 2 {
        let response = events.message().await?.expect("the stream goes on");
        told.extend(response.events().iter().map(|event| event.event_type()));
    }
    assert_eq!(told, [EventType::Put, EventType::Delete]);
    Ok(())
}

async fn locks(client: &mut Client) -> Result<(), Error> {
    let held = client.lock("lock", None).await?;
    let mut other = client.clone();
    let second = tokio::spawn(async move { other.lock("lock", None).await });
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert!(!second.is_finished(), "two hold one lock");
    client.unlock(held.key()).await?;
    let next = second.await.expect("it ends")?;
    client.unlock(next.key()).await?;
    Ok(())
}

async fn log_in(url: &str, name: &str, password: &str) -> Result<Client, Error> {
    Client::connect([url], Some(ConnectOptions::new().with_user(name, password))).await
}

async fn users(client: &mut Client, url: &str) -> Result<(), Error> {
    client.role_add("root").await?;
    client.user_add("root", "secret", None).await?;
    client.user_grant_role("root", "root").await?;
    client.role_add("reader").await?;
    client
        .role_grant_permission("reader", Permission::read("shared/").with_prefix())
        .await?;
    client.user_add("ann", "hers", None).await?;
    client.user_grant_role("ann", "reader").await?;
    client.auth_enable().await?;
    assert!(client
        .get("shared/a", None)
        .await
        .unwrap_err()
        .to_string()
        .contains("user name is empty"));

    let mut root = log_in(url, "root", "secret").await?;
    root.put("shared/a", "1", None).await?;
    let mut ann = log_in(url, "ann", "hers").await?;
    assert_eq!(ann.get("shared/a", None).await?.kvs()[0].value_str()?, "1");
    assert!(ann
        .put("shared/a", "2", None)
        .await
        .unwrap_err()
        .to_string()
        .contains("permission denied"));
    assert!(log_in(url, "ann", "wrong")
        .await
        .is_err_and(|error| error.to_string().contains("authentication failed")));
    root.auth_disable().await?;
    Ok(())
}

async fn all(url: &str) -> Result<(), Error> {
    let mut client = Client::connect([url], None).await?;
    keys(&mut client).await?;
    watches_and_leases(&mut client).await?;
    locks(&mut client).await?;
    users(&mut client, url).await
}

#[tokio::main]
async fn main() {
    let url = std::env::args()
        .nth(1)
        .expect("usage: lockstep-interop http://HOST:PORT");
    tokio::time::timeout(PATIENCE, all(&url))
        .await
        .expect("it takes too long")
        .expect("a call failed");
    println!("keys, watches, leases, locks and users: as expected");
}
