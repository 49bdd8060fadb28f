//! Templates that differ only in their spelling render the same text.

use proptest::prelude::*;
use proptest::sample::select;

use super::{rendered, seeded};

/// A piece of Ruby or of a template, and the text that it stands for.
type Spelled = (String, String);

fn blank() -> impl Strategy<Value = &'static str> {
    select(&["", " ", "  ", "\t"][..])
}

fn string_literal() -> impl Strategy<Value = Spelled> {
    let quotes = select(&[("'", "'"), ("\"", "\""), ("%q(", ")"), ("%Q{", "}")][..]);
    ("[a-zé0-9 :.-]{0,8}", quotes)
        .prop_map(|(text, (open, close))| (format!("{open}{text}{close}"), text))
}

fn number() -> impl Strategy<Value = Spelled> {
    (1000u32..1_000_000, 0..4).prop_map(|(number, form)| {
        let code = match form {
            0 => number.to_string(),
            1 => format!("{}_{:03}", number / 1000, number % 1000),
            2 => format!("0x{number:X}"),
            _ => format!("0o{number:o}"),
        };
        (format!("{code}.to_s"), number.to_string())
    })
}

fn variable() -> impl Strategy<Value = Spelled> {
    let forms = [
        "ENV['A']",
        "ENV[ \"A\" ]",
        "ENV.fetch('A')",
        "(ENV.fetch 'A', 'other')",
        "(ENV['UNSET'] || 'aa')",
        "(ENV['UNSET'] or 'aa')",
        "ENV.fetch('UNSET') { 'aa' }",
    ];
    select(forms.to_vec()).prop_map(|code| (code.to_owned(), "aa".to_owned()))
}

fn expression() -> impl Strategy<Value = Spelled> {
    prop_oneof![string_literal(), number(), variable()].prop_recursive(3, 8, 2, |inner| {
        (inner.clone(), inner, 0..6, blank()).prop_map(|((a, first), (b, second), form, gap)| {
            let code = match form {
                0 => format!("({gap}{a}{gap}+{gap}{b}{gap})"),
                1 => format!("({a} +\n{b})"),
                2 => format!("({a} + # comment\r\n{b})"),
                3 => format!("[{gap}{a},{gap}{b},{gap}].join"),
                4 => format!("[{a}, {b}]\n  .join('')"),
                _ => format!("\"#{{{a}}}#{{{gap}{b}{gap}}}\""),
            };
            (code, first + &second)
        })
    })
}

/// Loops that print the variable `item` for each element of `LIST`, and a condition around one.
const LOOPS: [&str; 5] = [
    "<% [LIST].each do |item| %><%= item %><% end %>",
    "<%[LIST].each{|item|%><%=item%><%}%>",
    "<% for item in [LIST] %><%= item %><%# comment %><% end %>",
    "<%\r\n  items = [LIST]\r\n  items.each do | item |\r\n%><%= item %><% end %>",
    "<% unless false then [LIST].each { |item| %><%= item %><% }; end %>",
];

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn spellings_of_an_expression_agree((code, expected) in expression(), gap in blank()) {
        let template = format!("key: <%={gap}{code}{gap}%>\n");
        let text = rendered(&template).map(|it| it.text).map_err(|error| error.message);
        prop_assert_eq!(text, Ok(format!("key: {expected}\n")), "{}", template);
    }

    #[test]
    fn spellings_of_a_loop_agree(
        items in prop::collection::vec(expression(), 0..4),
        form in select(&LOOPS[..]),
    ) {
        let (code, expected): (Vec<String>, String) = items.into_iter().unzip();
        let template = form.replace("LIST", &code.join(", "));
        let text = rendered(&template).map(|it| it.text).map_err(|error| error.message);
        prop_assert_eq!(text, Ok(expected), "{}", template);
    }
}
