//! Entry point of the UI, a Yew application that renders the data sent by the worker.

fn main() {
    web_page::start();
}
