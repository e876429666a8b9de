//! Tests that shared links keep opening, and that malformed links are harmless.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use files::checksum::crc32c;
use proptest::prelude::*;
use sim::link::{ENCODED_BYTES_MAX, Link, LinkError, PREFIX};
use sim::{Scenario, World};

const TEXT: &str = "\
# Lost leader
cluster etcd nodes=3 seed=42
0s      load put key=user/{0..99} value=16B rate=200/s
2s      crash leader
expect leader within 3s
";

/// Frozen with format version 1: these must open for as long as there are links.
const GOLDEN: [&str; 1] = [
    "#s1=NY47CgIxFABJJabxCg_sszErwhZprL1ESB7sYtyseYkfxDOItVcQPImFXsTWUhR3-mGGjdY5RBObvCqkmAh5YmNYBErg0TiM3PpMCSNgsg7a4JB0CYTo9FRxSfDDB-OgywmWuNeZMBYHKURVHWFjfEY9mc0hmoRaSVkQV3_NRkN1H8Jdh7bPwrZJddNCSfw5ZK_L7f6-Ps5s8B3QrfoAwPS4Ag",
];

/// Runs that a release shared with `quorarium link`, one a line: events, fingerprint, link. These must
/// replay for as long as there are links.
const GOLDEN_RUNS: &str = include_str!("../links.txt");

/// Those runs had simpler disk operations than the real servers. Each row has the fingerprint that was shared, and the
/// events and the fingerprint of the corrected run.
const CORRECTED: [(&str, &str, &str); 3] = [
    ("ce73e8fb4d922500", "6598", "a8c2cfa0012cf343"),
    ("348ce3e2e2d71204", "18033", "50a6b5bb06249dc7"),
    ("a39034881168f3f7", "23279", "44e2692e9757e99a"),
];

fn link() -> Link {
    let scenario = Scenario::parse(TEXT).expect("it is right");
    Link {
        engine: "quorarium/0.1.0".to_owned(),
        scenario,
        moment: 1_234,
        fingerprint: Some(0x0123_4567_89ab_cdef),
        view: "node=n2".to_owned(),
    }
}

/// A link around any content, with a right checksum.
fn link_around(plain: &[u8]) -> String {
    let mut bytes = miniz_oxide::deflate::compress_to_vec(plain, 9);
    bytes.extend(crc32c(&bytes).to_le_bytes());
    format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
}

#[test]
fn a_link_opens_as_it_was_shared() {
    let encoded = link().encode().expect("it is small");
    assert_eq!(Link::decode(&encoded), Ok(link()));
    assert_eq!(Link::decode(&format!("https://example.org/lab/?x=1{encoded}\n")), Ok(link()));
}

#[test]
fn golden_links_of_version_1_open() {
    for golden in GOLDEN {
        assert_eq!(Link::decode(golden), Ok(link()), "{:?}", link().encode());
    }
}

#[test]
fn golden_links_replay_to_the_run_that_was_shared_or_have_a_notice() {
    for line in GOLDEN_RUNS.lines() {
        let [events, fingerprint, link] = line.split(' ').collect::<Vec<_>>()[..] else {
            panic!("not a golden run: {line}");
        };
        let link = Link::decode(link).expect("it opened when it was shared");
        let corrected = CORRECTED.iter().find(|row| row.0 == fingerprint);
        assert_eq!(link.notice().is_some(), corrected.is_some(), "{line}");
        let (events, fingerprint) = corrected.map_or((events, fingerprint), |row| (row.1, row.2));
        let scenario = link.scenario;
        let mut world = World::of_scenario(&scenario);
        world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
        let replayed = (world.event().to_string(), format!("{:016x}", world.fingerprint()));
        assert_eq!(replayed, (events.to_owned(), fingerprint.to_owned()), "{scenario}");
    }
}

#[test]
fn link_has_a_notice_if_it_was_made_with_other_disk_operations() {
    let notice = |engine: &str, setting: &str| {
        let scenario = Scenario::parse(&format!("cluster etcd {setting}")).expect("it is right");
        let link = Link { engine: engine.to_owned(), scenario, fingerprint: None, ..link() };
        link.notice().map_or_default(phrase::Phrase::into_english)
    };
    assert!(notice("quorarium/0.8.0", "").ends_with("The replay may differ."));
    assert!(notice("quorarium/0.8.0", "upstream-io=false").ends_with("The replay may differ."));
    assert_eq!(notice("quorarium/0.8.0", "upstream-io=true"), "");
    assert_eq!(notice("quorarium/0.10.0", ""), "");
    assert_eq!(notice(sim::link::ENGINE, ""), "");
    assert!(notice(sim::link::ENGINE, "upstream-io=false").contains("is ignored"));
}

#[test]
fn what_is_wrong_with_a_link_is_named() {
    let encoded = link().encode().expect("it is small");
    let mut changed = encoded.clone();
    changed.replace_range(20..21, if &encoded[20..21] == "A" { "B" } else { "A" });
    let future = encoded.replacen("s1", "s2", 1);
    let long = format!("{PREFIX}{}", "A".repeat(ENCODED_BYTES_MAX));
    for (text, error) in [
        ("", LinkError::NotALink),
        ("#about", LinkError::NotALink),
        ("#x1=abcd", LinkError::NotALink),
        (&future, LinkError::UnknownFormat("s2".to_owned())),
        (&long, LinkError::TooLong { bytes: long.len() }),
        ("#s1=ab*d", LinkError::NotBase64 { position: 7 }),
        ("#s1=", LinkError::Checksum),
        (&changed, LinkError::Checksum),
        (&encoded[..encoded.len() - 4], LinkError::Checksum),
        (&link_around(b"\xff\xff"), LinkError::Malformed),
    ] {
        assert_eq!(Link::decode(text), Err(error), "{text}");
    }
}

#[test]
fn link_opens_as_mail_and_chat_programs_deliver_it() {
    for seed in 0..40 {
        let mut shared = link();
        shared.scenario.cluster.seed = seed;
        let url = format!("https://lab.example/a%20b/{}", shared.encode().expect("it is small"));
        let wrapped = |width, with: &str| {
            let lines = url.as_bytes().chunks(width).map(|line| str::from_utf8(line).unwrap());
            lines.collect::<Vec<_>>().join(with)
        };
        let endings = [
            ".",
            ")",
            ").",
            "。你看",
            "%E3%80%82",
            ",",
            "!",
            "'",
            "\"",
            "/",
            "=",
            "…",
            "&utm=x",
            "?a=1",
        ];
        let mut forms: Vec<String> = endings.iter().map(|end| format!("{url}{end}")).collect();
        forms.extend([
            format!("<{url}>"),
            format!("_{url}_"),
            format!("See #3: {url} and tell me why"),
            url.replace('=', "%3D"),
            url.replace('=', "%253d").replace('#', "%23"),
            wrapped(7, "%20"),
            wrapped(72, "\r\n> "),
            wrapped(40, "\u{200b}"),
        ]);
        for form in forms {
            assert_eq!(Link::decode(&form).as_ref(), Ok(&shared), "{form}");
        }
        assert_eq!(Link::decode(&format!("{}.", &url[..url.len() - 9])), Err(LinkError::Checksum));
    }
}

#[test]
fn a_link_opens_without_its_final_underscores_and_hyphens() {
    for (moment, encoded) in [
        (47, "#s1=Y-QvLM0vSizKLM3VN9Cz1DPgTc4pLS5JLVJILUlO4dJnYKqoBADflA3_"),
        (33, "#s1=Y-QvLM0vSizKLM3VN9Cz1DPgTc4pLS5JLVJILUlO4VJkYKqoBADxUd8-"),
        (7_403, "#s1=Y-QvLM0vSizKLM3VN9Cz1DPgTc4pLS5JLVJILUlO4XptycBYAQCL28__"),
        (1_349, "#s1=Y-QvLM0vSizKLM3VN9Cz1DPgTc4pLS5JLVJILUlO4TrKxcBYAQAmNO-_"),
    ] {
        let cut = encoded.trim_end_matches(['_', '-']);
        for form in [encoded, cut, &format!("{cut} and more.")] {
            assert_eq!(Link::decode(form).map(|link| link.moment), Ok(moment), "{form}");
        }
    }
}

#[test]
fn a_small_link_cannot_inflate_to_a_large_one() {
    let bomb = link_around(&vec![0; 8 << 20]);
    assert!(bomb.len() < ENCODED_BYTES_MAX);
    assert_eq!(Link::decode(&bomb), Err(LinkError::TooLarge));
}

#[test]
fn a_links_scenario_has_the_bounds_of_any_other() {
    let text = "cluster etcd nodes=5000 seed=1\n";
    let content = (1_u32, "quorarium/0.1.0", text, 0_u64, None::<u64>, "");
    let encoded = link_around(&postcard::to_vec(&content).expect("plain data"));
    let error = Link::decode(&encoded).expect_err("too many nodes");
    assert!(error.to_string().contains("line 1, column 20: out of range"), "{error}");
    let mut shared = link();
    shared.scenario.cluster.nodes = 5_000;
    assert!(shared.encode().is_err(), "nobody could open it");
}

proptest! {
    #[test]
    fn no_text_panics_the_decoder(text in "#s1=[A-Za-z0-9_-]{0,200}") {
        prop_assert!(Link::decode(&text).is_err());
    }

    #[test]
    fn no_content_panics_the_decoder(plain in prop::collection::vec(any::<u8>(), 0..200)) {
        let _ = Link::decode(&link_around(&plain));
    }

    #[test]
    fn a_link_with_a_changed_character_never_opens_as_another(
        place in 4..100_usize, letter in "[A-Za-z0-9_-]",
    ) {
        let mut encoded = link().encode().expect("it is small");
        let place = place.min(encoded.len() - 1);
        encoded.replace_range(place..=place, &letter);
        let opened = Link::decode(&encoded);
        prop_assert!(opened.is_err() || opened == Ok(link()));
    }
}
