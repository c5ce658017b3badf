//! Days: a date in full-width digits, which `registryctl` converts before it sends the request.

use registry_chaos_tests::market::open_day;
use tonic::Code::InvalidArgument;

use super::Bench;

pub(super) async fn tables(bench: &mut Bench) {
    let outcome = bench.registry.open_day(open_day("２０２１-12-17")).await;
    bench.refusals.row("a full-width date", outcome, (InvalidArgument, "BAD_DATE", "date")).await;
}
