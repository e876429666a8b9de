//! Lets `html!` take phrases and texts as children and attributes. They are written in the language that is spoken.

use yew::html::IntoPropValue;
use yew::{AttrValue, Html};

use crate::{Phrase, Text};

macro_rules! drawn {
    ($($said:ty => $spoken:expr;)*) => {$(
        impl IntoPropValue<Html> for $said {
            fn into_prop_value(self) -> Html {
                AttrValue::from($spoken(self)).into_prop_value()
            }
        }

        impl IntoPropValue<Option<AttrValue>> for $said {
            fn into_prop_value(self) -> Option<AttrValue> {
                Some($spoken(self).into())
            }
        }
    )*};
}

drawn! {
    Text => Text::spoken;
    Phrase => Phrase::into_spoken;
    &Phrase => Phrase::spoken;
}
