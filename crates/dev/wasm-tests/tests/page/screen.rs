//! Mounts components on the real simulator, clicks, and reads the DOM.
//!
//! Every async method returns after the simulator has executed the page's commands and Yew has drawn the result.
//! Time passes only inside those methods, by a fixed amount per turn, so a slow machine gets the same results.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use gloo_utils::{body, document, head, window};
use js_sys::{Array, Function, Promise, encode_uri_component};
use wasm_bindgen::JsCast as _;
use wasm_bindgen_futures::JsFuture;
use web_page::testing::fixtures::Fixture;
use web_page::testing::{Mounted, mount};
use web_protocol::{Command, Request};
use web_sys::{Element, HtmlElement, HtmlInputElement};

use crate::worker::Worker;

/// The simulated time at which a test starts.
const START_NS: u64 = 2_000_000_000;
/// A test fails if it waits for more turns than this.
const TURNS_MAX: u32 = 300;
const ROOT_ID: &str = "screen";

pub(crate) struct Screen {
    root: Element,
    worker: Worker,
    _mounted: Mounted,
}

impl Screen {
    /// Mounts components on a scenario's run, which is paused at [`START_NS`].
    pub(crate) async fn mount(scenario: &str, fixtures: &'static [Fixture]) -> Screen {
        // A failed test runs no destructors, so each test removes the previous test's elements.
        document().get_element_by_id(ROOT_ID).iter().for_each(Element::remove);
        let root = document().create_element("div").expect("a valid tag");
        root.set_id(ROOT_ID);
        body().append_child(&root).expect("the body takes children");
        serve("sources", include_str!("../../../../../www/sources.txt"));

        let worker = Worker::new(scenario);
        let mut screen = Screen { _mounted: mount(root.clone(), fixtures), root, worker };
        rendered().await;
        screen.worker.start(START_NS);
        screen.settle().await;
        screen
    }

    /// The same, with the tab *Inside* open.
    pub(crate) async fn inside(scenario: &str, fixtures: &'static [Fixture]) -> Screen {
        let mut screen = Screen::mount(scenario, fixtures).await;
        screen.point("click", "[role=tab][data-view=inside]").await;
        screen
    }

    /// Clicks the only visible, enabled button with this name.
    pub(crate) async fn click(&mut self, name: &str) {
        let found: Vec<_> = self.usable_buttons().filter(|it| name_of(it) == name).collect();
        assert_eq!(found.len(), 1, "expected one button {name:?} in {:?}", self.buttons());
        found[0].click();
        self.settle().await;
    }

    /// Returns the names of the visible, enabled buttons.
    pub(crate) fn buttons(&self) -> Vec<String> {
        self.usable_buttons().map(|button| name_of(&button)).collect()
    }

    /// Returns the input field with this `aria-label`.
    pub(crate) fn field(&self, label: &str) -> HtmlInputElement {
        let field = self.all(&format!("input[aria-label='{label}']")).next();
        field.unwrap_or_else(|| panic!("no field {label:?} in {}", self.html())).unchecked_into()
    }

    /// Types into a field, or chooses an option by its value.
    pub(crate) async fn enter(&mut self, label: &str, value: &str) {
        let field = self.all(&format!("[aria-label='{label}']")).next().expect(label);
        let script = "this.value = value;
            for (const name of ['input', 'change']) this.dispatchEvent(new InputEvent(name, { bubbles: true }));";
        Function::new_with_args("value", script)
            .call1(&field, &value.into())
            .expect("the script runs");
        self.settle().await;
    }

    /// Gives the run a title.
    pub(crate) async fn set_title(&mut self, title: &str) {
        let heading = sim::view::Heading::new(title, "");
        self.worker.session.command(Command::Ask(0, Request::Title(heading)));
        self.worker.turn();
        self.settle().await;
    }

    /// Returns the text of each element that matches a CSS selector.
    pub(crate) fn texts(&self, selector: &str) -> Vec<String> {
        self.all(selector).filter_map(|element| element.text_content()).collect()
    }

    /// Returns an attribute of each element that matches a CSS selector.
    pub(crate) fn attributes(&self, selector: &str, name: &str) -> Vec<String> {
        self.all(selector).filter_map(|element| element.get_attribute(name)).collect()
    }

    /// Sends a pointer event, such as `click`, to the first element that matches a CSS selector.
    pub(crate) async fn point(&mut self, event: &str, selector: &str) {
        let element =
            self.all(selector).next().unwrap_or_else(|| panic!("no {selector} in {}", self.html()));
        Function::new_with_args(
            "name",
            "this.dispatchEvent(new PointerEvent(name, { bubbles: true }));",
        )
        .call1(&element, &event.into())
        .expect("the script runs");
        self.settle().await;
    }

    /// Lets time pass until the condition holds. A paused run stays paused.
    pub(crate) async fn play_until(&mut self, mut is_done: impl FnMut(&Screen) -> bool) {
        for _ in 0..TURNS_MAX {
            if is_done(self) {
                return;
            }
            self.worker.turn();
            rendered().await;
        }
        panic!("the condition does not hold after {TURNS_MAX} turns: {}", self.html());
    }

    /// Lets time pass until the future has completed.
    pub(crate) async fn complete<T>(&mut self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        let mut output = None;
        self.play_until(|_| {
            if let Poll::Ready(value) =
                future.as_mut().poll(&mut Context::from_waker(Waker::noop()))
            {
                output = Some(value);
            }
            output.is_some()
        })
        .await;
        output.expect("the future has completed")
    }

    async fn settle(&mut self) {
        // A render's effects can send more commands.
        rendered().await;
        self.play_until(|screen| screen.worker.is_settled()).await;
    }

    fn all(&self, selector: &str) -> impl Iterator<Item = HtmlElement> + use<> {
        let found = self.root.query_selector_all(selector).expect("a valid selector");
        Array::from(&found).into_iter().map(HtmlElement::from)
    }

    fn usable_buttons(&self) -> impl Iterator<Item = HtmlElement> {
        // The items of a closed menu have no width.
        self.all("button:enabled").filter(|button| button.offset_width() > 0)
    }

    fn html(&self) -> String {
        self.root.inner_html()
    }
}

/// Provides one of the site's files. The page caches each file, so all tests must give a name the same text.
pub(crate) fn serve(name: &str, text: &str) {
    let url = format!("data:text/plain,{}", encode_uri_component(text));
    let meta = format!(r#"<meta name="{name}" content="{url}">"#);
    head().insert_adjacent_html("beforeend", &meta).expect("valid HTML");
}

/// Returns a button's name for a screen reader, which omits its shortcut.
fn name_of(button: &HtmlElement) -> String {
    button.get_attribute("aria-label").unwrap_or_else(|| {
        let copy: Element = button.clone_node_with_deep(true).expect("an element").unchecked_into();
        while let Ok(Some(hidden)) = copy.query_selector("[aria-hidden=true]") {
            hidden.remove();
        }
        copy.text_content().unwrap_or_default()
    })
}

/// Waits for the animation frame in which the page takes the newest view, and then for Yew.
async fn rendered() {
    let frame = Promise::new(&mut |resolve, _| {
        window().request_animation_frame(&resolve).expect("a window has animation frames");
    });
    JsFuture::from(frame).await.expect("the promise never rejects");
    yew::scheduler::flush().await;
}
