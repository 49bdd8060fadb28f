//! The forms of methods that `banquet_macros::async_trait` must move without changing their meaning.

use banquet_macros::async_trait;

#[async_trait]
trait Name: Sync {
    async fn name(&self) -> &str;
}

#[async_trait]
trait Collect: Sync {
    async fn name(&self) -> &str;
    async fn collect<'a>(&self, unused: &str, pair: (&'a str, u8), words: &mut Vec<&'a str>) -> u8;
}

struct Borrowed<'a>(&'a str);

#[async_trait]
impl Name for Borrowed<'_> {
    async fn name(&self) -> &str {
        self.0
    }
}

#[async_trait]
impl Collect for Borrowed<'_> {
    async fn name(&self) -> &str {
        &self.0[1..]
    }

    async fn collect<'a>(
        &self,
        _: &str,
        (word, count): (&'a str, u8),
        words: &mut Vec<&'a str>,
    ) -> u8 {
        tokio::task::yield_now().await;
        words.push(word);
        count
    }
}

#[tokio::test]
async fn methods_of_two_traits_may_share_a_name() {
    let text = String::from("web");
    assert_eq!(Name::name(&Borrowed(&text)).await, "web");
    assert_eq!(Collect::name(&Borrowed(&text)).await, "eb");
}

#[tokio::test]
async fn body_gets_its_arguments_and_runs_only_if_it_is_awaited() {
    let collector: &dyn Collect = &Borrowed("");
    let mut words = Vec::new();
    drop(collector.collect("", ("dropped", 1), &mut words));
    assert_eq!(collector.collect("", ("awaited", 2), &mut words).await, 2);
    assert_eq!(words, ["awaited"]);
}
