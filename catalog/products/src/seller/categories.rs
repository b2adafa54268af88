//! Sellers put their products into the shop's categories, and add none: each one is in the menu of
//! the whole shop.

use std::collections::HashMap;

use sqlx::PgConnection;
use texts::code;

use crate::record::category_path;

/// The paths of the shop's categories, by a form without capitals.
#[derive(Debug, Default)]
pub struct Categories(HashMap<String, String>);

fn form(names: &[&str]) -> String {
    code::fold(&names.join(" > "))
}

impl Categories {
    pub async fn read(sql: &mut PgConnection) -> Result<Self, sqlx::Error> {
        let paths = sqlx::query_scalar::<_, String>("select path from category order by path");
        let paths = paths.fetch_all(sql).await?.into_iter();
        let with_form = |path: String| (form(&category_path(Some(&path))), path);
        Ok(Self(paths.map(with_form).collect()))
    }

    /// The category that a path names, as the shop writes it.
    pub fn find(&self, path: &str) -> Option<&String> {
        self.0.get(&form(&category_path(Some(path))))
    }

    /// The lowest category above a path.
    pub fn above(&self, path: &str) -> Option<&String> {
        let names = category_path(Some(path));
        let mut depths = (1..names.len()).rev();
        depths.find_map(|depth| self.0.get(&form(&names[..depth])))
    }
}
