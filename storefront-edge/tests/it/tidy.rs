//! Checks that the way of a page view leads through few files.

use std::{fs::read_to_string, path::Path};

/// `ARCHITECTURE.md` lists the files from `accept()` to the response.
#[test]
fn a_cached_response_takes_ten_files_and_a_new_page_twenty() {
    let edge = Path::new(env!("CARGO_MANIFEST_DIR"));
    let guide = read_to_string(edge.join("../ARCHITECTURE.md")).unwrap();
    let rows: Vec<Vec<&str>> = guide
        .lines()
        .filter(|line| line.contains('●'))
        .map(|line| line.split('|').collect())
        .collect();
    for row in &rows {
        let file = row[1].trim().trim_matches('`');
        assert!(edge.join(file).is_file(), "{file} has moved");
    }
    for (column, most) in [(3, 10), (4, 10), (5, 20)] {
        let files = rows.iter().filter(|row| row[column].contains('●')).count();
        assert!(
            (1..=most).contains(&files),
            "column {column} lists {files} files"
        );
    }
}
