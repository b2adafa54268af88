//! The README's headlines are figures of the benchmarks page.

fn read(path: &str) -> String {
    std::fs::read_to_string(format!("{}/../../{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn numbers(text: &str) -> impl Iterator<Item = &str> {
    let runs = text.split(|letter: char| !letter.is_ascii_digit() && !".,".contains(letter));
    runs.map(|run| run.trim_matches(['.', ',']))
        .filter(|run| !run.is_empty())
}

#[test]
fn the_readme_has_a_few_figures_of_the_benchmarks() {
    let readme = read("README.md");
    let benchmarks = read("docs/operate/capacity.md");
    let section = readme
        .split("\n## ")
        .find(|text| text.starts_with("Performance"));
    let results = section
        .unwrap()
        .lines()
        .filter_map(|row| row.split('|').nth(2));
    let figures = Vec::from_iter(results.flat_map(numbers));
    // Three rates and times, and the latency from three continents with its floor.
    assert_eq!(figures.len(), 9, "{figures:?}");
    for figure in figures {
        assert!(
            numbers(&benchmarks).any(|known| known == figure),
            "{figure}"
        );
    }
}
