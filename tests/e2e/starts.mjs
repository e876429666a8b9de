// Links to the cluster menu's presets, paused at a fixed event after their first election.
//
// In a playing cluster, the real time of a click decides who wins the next election, and which stages it has. A test
// that depends on an election therefore starts here. Its later actions have fixed times too, if each comes while the
// run is paused, or before the previous action has played to its end.
//
// `quorarium open LINK` prints a link's scenario. To make another, call the API's `load`, `seek` and `link`.

/** Returns the form of a link that skips the reader. */
export const inWorkbench = (link) => `${link}&workbench`;

/** Three etcd servers at 0.7 s. n2 leads. */
export const PAUSED_ETCD = inWorkbench(
  "#s1=NY49TgMxEIXZloYr-ALreL1JBMU0aRGHsLyjrMX6B88MkJKeigMgak5AkYNwFiq8SHTzzXtP73VXD5Krq0Hixugbbb47vwgxVoXsJ5XyhASjIsQJtlZx8PewM5HU4hiTP8E-ktbDdfvQKXmwK67Ec81ynIswDMbcHTbNgMeIiWG0t-Ggonvun9xCYP9OSq7QnHnlR6wUcoJR7_WwVf9S77O0uN0Z5R37uZfStignnJsUi_O8plqdMUoKcUUX-5CBq-Dluevef77ezh-vny_dxS_rdbNf",
);

/** Three ZooKeeper servers at 0.8 s. n3 leads. */
export const PAUSED_ENSEMBLE = inWorkbench(
  "#s1=JU5BTsMwECRXLnzBHyBxCqUtki_QSATBBYSQuDnukprGXmN7kdIHwEO48hleQJ-A4AN108toZjSjmezoldBLr8kUPJ_l_DdTHYUInq0RVwAuMYsLCOKEBYCFOB2xqNVKjDk3gXUyglW9ODMhz8tpckJvlRjt5E7FpUdql46iKDm_vShSwEp3iWQHh0mK6Mi3kA9Y2zT9JjtRBqbQGB1vsN2nx5x5UGifdVtZ2XTpS_QELFD6ONcthCgGfj4valtf3TeTvqoa_7ieNrNuUt69PF0_CEYuRA_SHGsc-odfWfb5_f6_2fx9_GQHW8QFbmg",
);

/** Five ZooKeeper servers at 0.8 s. n5 leads. */
export const PAUSED_ENSEMBLE_OF_FIVE = inWorkbench(
  "#s1=JU4xTsQwECSio-EL_gCJcyLcHZIbuEgEQQNCSHSOb8mZi73G9iLlfgCf4BOIgk9QwysoKfGFZjQzmtFMtv9I6KXXZAqez3P-k6meQgTPNohrAJeYxSUEUbEAsBSHExa1WouKcxNYLyNYNYgjE_K8nCUnDFaJyVZuVVx5pG7lKIqS88uTIgWsdKdIdnSYpIiOfAf5iI1N00-yF2VgCo3R8QK7_3TFmQeF9l53tZVtn75ET8ACpY8L3UGIYuTHi6Kxzdl1Ox3quvW3m1k776fl1cPd-Y1g5EL0IM2BxrG_97abfX6_f328vP4-Zzt_OPbX8w",
);
