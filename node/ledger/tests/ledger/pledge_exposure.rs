//! Worked examples of a lender's exposure after an assumed price fall.

use registry_ledger::{
    Exposure, Fen, PledgeId, PledgeState, PledgeView, Price, PriceFall, Quantity,
};

use crate::pledge::active;

/// A loan of 45,000 yuan that requires a value of 60,000 yuan, at a close of 80 yuan.
fn loan(tonnes: i64, margin_price: i64) -> PledgeView {
    let mut view = active().ledger.pledge_view(PledgeId(1)).unwrap();
    (view.pledge.quantity, view.pledge.terms.principal) = (Quantity(tonnes), Fen(4_500_000));
    (view.price, view.value) = (Price(8_000), Fen(tonnes * 8_000));
    let cover = view.cover.as_mut().unwrap();
    (cover.price, cover.value, cover.required) =
        (Price(margin_price), Fen(tonnes * margin_price), Fen(6_000_000));
    view
}

fn figures(view: &PledgeView, fall_bp: u32) -> [Option<i64>; 4] {
    let Exposure { cover_bp, fall_to_warning_bp, top_up_quantity, uncovered_after_fall, .. } =
        view.exposure(PriceFall::new(fall_bp, "fall").unwrap());
    [cover_bp, fall_to_warning_bp, top_up_quantity.map(|it| it.0), Some(uncovered_after_fall.0)]
}

#[test]
fn a_top_up_begins_one_fen_below_the_line_at_the_margin_price() {
    for (tonnes, margin_price, fall, expected) in [
        (1_000, 8_000, 2_500, [17_777, 2_500, 0, 0]),
        (1_000, 8_000, 2_501, [17_777, 2_500, 1, 0]),
        (1_000, 8_000, 5_000, [17_777, 2_500, 500, 500_000]),
        (1_500, 8_000, 5_000, [26_666, 5_000, 0, 0]),
        (700, 8_000, 0, [12_444, -715, 50, 0]),
        (1_000, 6_400, 1_000, [17_777, 625, 42, 0]),
    ] {
        assert_eq!(
            figures(&loan(tonnes, margin_price), fall),
            expected.map(Some),
            "{tonnes} t, {fall}"
        );
    }
    assert_eq!(figures(&loan(1_000, 8_000), 10_000)[2..], [None, Some(4_500_000)]);
}

#[test]
fn a_loan_in_default_is_compared_with_its_unpaid_claim() {
    let mut view = PledgeView { cover: None, ..loan(300, 8_000) };
    let pledge = &mut view.pledge;
    (pledge.state, pledge.claim, pledge.proceeds) =
        (PledgeState::Enforcing, Fen(5_000_000), Fen(3_000_000));
    assert_eq!(figures(&view, 5_000), [Some(12_000), None, None, Some(800_000)]);
}

#[test]
fn an_impossible_fall_is_rejected() {
    assert!(PriceFall::new(10_001, "fall").is_err());
}
