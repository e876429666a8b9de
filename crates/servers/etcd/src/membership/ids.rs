//! Computes member and cluster IDs.
//!
//! An ID is the first eight bytes of a SHA-1 hash, as in etcd. A member ID hashes the member's sorted peer URLs and the
//! cluster token. The cluster ID hashes the IDs of the initial members.

use sha1::{Digest as _, Sha1};

/// Computes the ID of an initial member.
pub fn member_id(peer_urls: &[String], token: &str) -> u64 {
    let mut sorted: Vec<&str> = peer_urls.iter().map(String::as_str).collect();
    ordered::sort_by_key(&mut sorted, |url| *url);
    sorted.push(token);
    first_eight_of_sha1(sorted.concat().as_bytes())
}

/// Computes the ID of a member added at runtime. The current time in seconds replaces the cluster token, so a removed
/// member can rejoin with a new ID.
pub fn joining_member_id(peer_urls: &[String], now_ns: u64) -> u64 {
    member_id(peer_urls, &(now_ns / 1_000_000_000).to_string())
}

/// Computes the cluster ID from the IDs of the initial members.
pub fn cluster_id(member_ids: &[u64]) -> u64 {
    let mut sorted = member_ids.to_vec();
    ordered::sort_by_key(&mut sorted, |id| *id);
    let bytes: Vec<u8> = sorted.into_iter().flat_map(u64::to_be_bytes).collect();
    first_eight_of_sha1(&bytes)
}

fn first_eight_of_sha1(bytes: &[u8]) -> u64 {
    let digest = Sha1::digest(bytes);
    digest[..8].iter().fold(0, |id, &byte| id << 8 | u64::from(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(url: &str, token: &str) -> u64 {
        member_id(&[url.to_owned()], token)
    }

    #[test]
    fn ids_are_those_of_etcds_own_examples() {
        let token = "etcd-cluster-1";
        let ids = [12380, 22380, 32380].map(|port| id(&format!("http://127.0.0.1:{port}"), token));
        assert_eq!(
            ids,
            [0x8211_f1d0_f64f_3269, 0x91bc_3c39_8fb3_c146, 0xfd42_2379_fda5_0e48],
            "the three members of etcd's Procfile"
        );
        assert_eq!(cluster_id(&ids), 0xef37_ad9d_c622_a7c4, "and their cluster");
        let alone = id("http://localhost:2380", "etcd-cluster");
        assert_eq!(alone, 0x8e9e_05c5_2164_694d, "a server started without flags");
        assert_eq!(cluster_id(&[alone]), 0xcdf8_1819_4e3a_8c32, "and its cluster");
    }
}
