//! A power plant whose province lists and verifies it by files. The plant declares its emissions,
//! has them certified, and makes undertakings.

use registry_chaos_tests::market::{bank_of, credit_code};
use registry_chaos_tests::pledging::DAY_MS;
use registry_client::proof::ProofClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{Activity, ComplianceStep, FirmRow, InstallationClass};
use registry_client::{FirmClient, GreenFinanceClient};
use tokio::time::sleep;

use super::files::Province;
use super::officers::{Officers, YEAR, generous_limits};
use super::{Caller, Desk, INTERVAL, PLANT};
use crate::message::message;

const UNIT: &str = "Unit 1";
const BASE_YEAR: u32 = YEAR - 1;

struct Plant {
    firm: FirmClient,
    finance: GreenFinanceClient,
    proofs: ProofClient,
    calls: Caller,
    /// The number of the declaration that is in force, or 0.
    declaration: u32,
}

pub(super) async fn run(desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let (province, officers) = (Province::new(&desk)?, Officers::new(&desk)?);
    let connector = desk.cluster_from(&format!("firm-{PLANT}"), "shanghai")?.connector()?;
    let mut plant = Plant {
        firm: FirmClient::new(connector.clone()),
        finance: GreenFinanceClient::new(connector.clone()),
        proofs: ProofClient::new(connector),
        calls: desk.caller(format!("firm/{PLANT}")),
        declaration: 0,
    };
    let mut step = 0_u32;
    for attempt in (1_u32..).take_while(|_| desk.works()) {
        let id = format!("plant-{attempt}");
        match step % 9 {
            place @ (0 | 2 | 4 | 8) => {
                let (kind, year, row) = match place {
                    0 => (ComplianceStep::Emitters, YEAR, emitter_row()),
                    2 => (ComplianceStep::VerifiedEmissions, BASE_YEAR, verified_row(attempt)),
                    _ => (ComplianceStep::VerifiedEmissions, YEAR, verified_row(attempt)),
                };
                let file = Box::pin(province.upload(&id, kind, year, row)).await?;
                if place == 8 {
                    Box::pin(province.discard(file)).await?;
                } else if !Box::pin(province.apply(&officers, file)).await? {
                    // The later steps need this file.
                    continue;
                }
                // The first file has opened the plant's account.
                if step == 0 {
                    Box::pin(officers.insist("AccountLimits", &id, generous_limits(PLANT))).await;
                }
            }
            1 => Box::pin(plant.declare(&id, attempt)).await,
            3 => Box::pin(plant.certify_intensity(&id, &desk.date_after(365)?)).await,
            5 => Box::pin(plant.certify_measure(&id)).await,
            6 => Box::pin(plant.undertake(&id)).await,
            _ => Box::pin(set_factor(&officers, &id)).await,
        }
        step += 1;
        sleep(2 * INTERVAL).await;
    }
    desk.finished();
    Ok(())
}

fn emitter_row() -> FirmRow {
    let unit = message!(Installation { name: UNIT, class: InstallationClass::Gas, capacity: "10" });
    message!(FirmRow { uscc: credit_code(PLANT), name: "Power plant", installations: [unit] })
}

/// The tonnes vary, so that later files and declarations are corrections.
fn tonnes(attempt: u32) -> u32 {
    1_000 + attempt % 10
}

fn activity(attempt: u32) -> Activity {
    message!(Activity { emissions: tonnes(attempt).to_string(), output: "3000" })
}

fn verified_row(attempt: u32) -> FirmRow {
    let figures = message!(VerifiedFigures { installation: UNIT, activity: activity(attempt) });
    message!(FirmRow {
        uscc: credit_code(PLANT),
        quantity_tco2e: tonnes(attempt),
        report_sha256: vec![7_u8; 32],
        verified: [figures]
    })
}

async fn set_factor(officers: &Officers, id: &str) {
    let factor = message!(Factor {
        name: "benchmark/gas",
        first_year: YEAR,
        last_year: YEAR,
        value: "0.33",
        source: id
    });
    officers.carry_out("Factor", id, Command::Factor(factor)).await;
}

impl Plant {
    /// Declares January, or corrects it.
    async fn declare(&mut self, id: &str, attempt: u32) {
        let month = message!(MonthFigures {
            installation: UNIT,
            month: 1_u32,
            activity: activity(attempt),
            corrects_number: self.declaration
        });
        let declare = async |id: String| {
            let request = message!(DeclareEmissionsRequest {
                request_id: id,
                account_id: PLANT,
                year: YEAR,
                file_sha256: vec![7_u8; 32],
                months: [month.clone()]
            });
            self.firm.declare_emissions(request).await
        };
        let declared = self.calls.write("DeclareEmissions", id, declare).await;
        self.declaration += u32::from(declared.is_some());
    }

    async fn certify_intensity(&self, id: &str, until: &str) {
        let consent = async |id: String| {
            let request = message!(SetIntensityConsentRequest {
                request_id: id,
                account_id: PLANT,
                bank_id: bank_of(PLANT),
                until_date: until
            });
            self.finance.set_intensity_consent(request).await
        };
        self.calls.write("SetIntensityConsent", id, consent).await;
        let certify = async |id: String| {
            let period = message!(IntensityPeriod {
                year: YEAR,
                first_month: 1_u32,
                last_month: 1_u32,
                base_year: BASE_YEAR
            });
            let request = message!(CertifyIntensityRequest {
                request_id: id,
                account_id: PLANT,
                period: period
            });
            self.proofs.certify_intensity(request).await
        };
        self.calls.write("CertifyIntensity", &format!("{id}:certify"), certify).await;
    }

    async fn certify_measure(&self, id: &str) {
        let record = async |id: String| {
            let measure = message!(Measure {
                installation: UNIT,
                description: "New burners",
                start_date: format!("{YEAR}-01-01"),
                base_year: BASE_YEAR
            });
            let request = message!(RecordMeasureRequest {
                request_id: id,
                account_id: PLANT,
                measure: measure
            });
            self.finance.record_measure(request).await
        };
        let Some(recorded) = self.calls.write("RecordMeasure", id, record).await else { return };
        let certify = async |id: String| {
            let request = message!(CertifyMeasureRequest {
                request_id: id,
                account_id: PLANT,
                measure_id: recorded.event,
                year: YEAR
            });
            self.proofs.certify_measure(request).await
        };
        self.calls.write("CertifyMeasure", &format!("{id}:certify"), certify).await;
    }

    async fn undertake(&self, id: &str) {
        let make = async |id: String| {
            let terms = message!(UndertakingTerms {
                bank_id: bank_of(PLANT),
                instrument: "CEA-2021",
                quantity_tco2e: 100,
                contract: "Loan 1",
                principal_yuan: "1000.00",
                max_secured_yuan: "1000.00",
                maturity_date: "2099-06-30",
                loan_to_value_bp: 5_000_u32,
                warning_bp: 9_000_u32,
                disposal_bp: 8_000_u32,
                cure_period_ms: DAY_MS
            });
            let request = message!(MakeUndertakingRequest {
                request_id: id,
                account_id: PLANT,
                terms: terms
            });
            self.finance.make_undertaking(request).await
        };
        let Some(made) = self.calls.write("MakeUndertaking", id, make).await else { return };
        let end = async |id: String| {
            let request = message!(EndUndertakingRequest {
                request_id: id,
                account_id: PLANT,
                undertaking_id: made.event
            });
            self.finance.end_undertaking(request).await
        };
        self.calls.write("EndUndertaking", &format!("{id}:end"), end).await;
    }
}
