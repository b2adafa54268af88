//! Released settings deny unknown fields, and cannot get a new one. Their responses have a `version`.

/// Declares a twin of a setting that also reads `version`. The setting names it in `serde(from)`.
macro_rules! read_with_version {
    ($(#[$option:meta])? $twin:ident for $setting:ident { $($field:ident: $type:ty,)+ }) => {
        #[derive(serde::Deserialize)]
        #[serde(deny_unknown_fields)]
        $(#[$option])?
        struct $twin {
            $($field: $type,)+
            #[serde(rename = "version")]
            _version: Option<i64>,
        }

        impl Default for $twin {
            fn default() -> Self {
                let $setting { $($field,)+ } = $setting::default();
                Self { $($field,)+ _version: None }
            }
        }

        impl From<$twin> for $setting {
            fn from(read: $twin) -> Self {
                Self { $($field: read.$field,)+ }
            }
        }
    };
}

pub(crate) use read_with_version;

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use crate::{Boosts, ShopProfile, Synonyms};

    #[test]
    fn a_released_setting_reads_a_version_and_no_other_new_field() {
        let read = json!({"version": 3});
        let shop: ShopProfile = from_value(read.clone()).unwrap();
        assert_eq!(shop, ShopProfile::default());
        assert_eq!(from_value::<Boosts>(read).unwrap(), Boosts::default());
        let synonyms: Synonyms = from_value(json!({"rules": ["a, b"], "version": 3})).unwrap();
        assert_eq!(synonyms.rules, ["a, b"]);
        assert!(from_value::<Synonyms>(json!({})).is_err());
        assert!(from_value::<ShopProfile>(json!({"revision": 3})).is_err());
    }
}
