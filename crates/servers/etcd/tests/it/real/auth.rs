//! Manages the users and roles of a real server. A user's password is the user's name.

use serde_json::{Value, json};

use super::{RealEtcd, gateway};

impl RealEtcd {
    /// Calls a method of the Auth service, such as `role/add`.
    pub(crate) fn auth(&mut self, method: &str, body: &Value) -> Result<Value, String> {
        self.send(&format!("/v3/auth/{method}"), body)
    }

    /// Adds a user with new roles.
    pub(crate) fn add_user(&mut self, name: &str, roles: &[&str]) {
        self.auth("user/add", &json!({ "name": name, "password": name })).unwrap();
        for role in roles {
            self.add_role(name, role);
        }
    }

    pub(crate) fn add_role(&mut self, user: &str, role: &str) {
        self.auth("role/add", &json!({ "name": role })).unwrap();
        self.auth("user/grant", &json!({ "user": user, "role": role })).unwrap();
    }

    pub(crate) fn grant(
        &mut self,
        role: &str,
        key: &[u8],
        end: &[u8],
        kind: i32,
    ) -> Result<Value, String> {
        let [key, end] = [key, end].map(gateway::bytes);
        let permission = json!({ "permType": kind, "key": key, "range_end": end });
        self.auth("role/grant", &json!({ "name": role, "perm": permission }))
    }

    /// Sends the next requests as this user. They have no user if authentication is disabled or the user is unknown.
    pub(crate) fn log_in(&mut self, name: &str) {
        self.token = None;
        let response = self.auth("authenticate", &json!({ "name": name, "password": name }));
        self.token = response.ok().map(|response| response["token"].as_str().unwrap().to_owned());
    }
}
