//! The fuels, materials and outputs that a line can name, and what each means for a class of
//! installation.

use registry_client::proto::InstallationClass as Class;

use super::Factors;
use super::units::Dimension;

/// Each item's name, with the other names that a file may use.
pub const ITEMS: &[(&str, &[&str])] = &[
    ("coal", &["燃煤", "煤", "原煤", "煤炭"]),
    ("anthracite", &["无烟煤"]),
    ("bituminous", &["烟煤", "bituminous-coal"]),
    ("lignite", &["褐煤"]),
    ("washed-coal", &["洗精煤", "washed-coking-coal"]),
    ("coke", &["焦炭", "兰炭", "semi-coke"]),
    ("petroleum-coke", &["石油焦"]),
    ("diesel", &["柴油"]),
    ("fuel-oil", &["燃料油"]),
    ("natural-gas", &["天然气"]),
    ("blast-furnace-gas", &["高炉煤气"]),
    ("converter-gas", &["转炉煤气"]),
    ("coke-oven-gas", &["焦炉煤气"]),
    ("other-fuel", &["其他燃料"]),
    ("other-gas", &["其他燃气"]),
    ("electricity", &["发电量", "generation"]),
    ("heat", &["供热量", "heat-supplied"]),
    ("hours", &["运行小时数", "运行小时", "运行时间", "running-hours"]),
    ("clinker", &["熟料", "熟料产量", "硅酸盐水泥熟料", "portland-clinker"]),
    ("white-clinker", &["白色硅酸盐水泥熟料", "白水泥熟料"]),
    (
        "sulphoaluminate-clinker",
        &["硫铝酸盐水泥熟料", "硫（铁）铝酸盐水泥熟料", "sulfoaluminate-clinker"],
    ),
    ("aluminate-clinker", &["铝酸盐水泥熟料"]),
    ("slaked-lime", &["熟石灰"]),
    ("carbide-slag", &["电石渣"]),
    ("phosphorus-slag", &["黄磷渣", "磷渣"]),
    ("ferroalloy-slag", &["铁合金炉渣", "铁合金渣"]),
    ("gypsum", &["工业副产石膏", "脱硫石膏"]),
    ("steel-slag", &["钢渣"]),
    ("manganese-slag", &["锰渣"]),
    ("fly-ash", &["粉煤灰"]),
    ("red-mud", &["赤泥"]),
    ("other-substitute", &["其他替代原料"]),
    ("limestone", &["石灰石"]),
    ("dolomite", &["白云石"]),
    ("electrodes", &["电极", "electrode"]),
    ("pig-iron", &["生铁", "铁水", "生铁产量", "hot-metal"]),
    ("direct-reduced-iron", &["直接还原铁"]),
    ("scrap", &["废钢"]),
    ("crude-steel", &["粗钢", "粗钢产量"]),
    ("tar", &["焦油", "煤焦油"]),
    ("crude-benzene", &["粗苯"]),
    ("other-material", &["其他含碳原料"]),
    ("sinter", &["烧结矿", "烧结矿产量"]),
    ("anodes", &["阳极", "炭阳极", "阳极消耗量", "anode"]),
    ("aluminium", &["铝液", "铝液产量", "原铝", "aluminum"]),
    ("emissions", &["排放量", "二氧化碳排放量"]),
    ("output", &["产量"]),
];

const COALS: [&str; 5] = ["coal", "anthracite", "bituminous", "lignite", "washed-coal"];
const OILS: [&str; 2] = ["diesel", "fuel-oil"];
/// A steelworks both makes and burns these gases, and both buys and sells pig iron.
const TWO_WAY: [&str; 4] = ["blast-furnace-gas", "converter-gas", "coke-oven-gas", "pig-iron"];
const STEEL_PRODUCTS: [&str; 3] = ["crude-steel", "tar", "crude-benzene"];

/// What an item contributes to its month.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Fuel(Fuel),
    /// A steelworks' material or product, with the name of its factor.
    Material(String),
    /// A raw material that replaces limestone in a kiln, with the name of its factor.
    Substitute(String),
    Anodes,
    /// Tonnes that the plant has computed itself.
    Emissions,
    Output(Product),
    Heat,
    Hours,
}

/// The names of a fuel's factors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fuel {
    pub(super) heat_value: String,
    pub(super) carbon_per_gj: String,
    /// `None` for steel, whose guideline applies no oxidation.
    pub(super) oxidation: Option<String>,
    pub(super) is_gas: bool,
    /// Whether measured carbon as received may replace the heat value, which only power allows.
    pub(super) allows_measured_carbon: bool,
}

/// An installation's output. Some products also add or remove emissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Product {
    Electricity,
    /// Clinker, with the name of its factor.
    Clinker(String),
    CrudeSteel,
    Aluminium,
    /// Sinter or iron, which has no factor.
    OfProcess,
    /// The item `output`, where the product has a factor. It goes only with the plant's own tonnes.
    Unnamed,
}

pub(super) fn is_power(class: Class) -> bool {
    matches!(class, Class::CoalLarge | Class::CoalSmall | Class::CoalUnconventional | Class::Gas)
}

pub(super) fn is_steel(class: Class) -> bool {
    matches!(class, Class::Steelworks | Class::Sintering | Class::Ironmaking)
}

/// Returns whether an item leaves a steelworks or its process, or `None` if the line must say so.
pub(super) fn usually_leaves(item: &str) -> Option<bool> {
    (!TWO_WAY.contains(&item)).then(|| STEEL_PRODUCTS.contains(&item))
}

impl Role {
    /// Returns what an item means for a class, or `None` if the class's formula has no such item.
    /// An item that officers have added is known by its factor.
    pub(super) fn of(item: &str, class: Class, factors: &Factors) -> Option<Self> {
        let known = |name: String| (factors.get(&name).is_some()).then_some(name);
        let clinker = |kind: &str| format!("clinker/{kind}");
        Some(match (item, class) {
            ("emissions", _) => Self::Emissions,
            ("hours", _) => Self::Hours,
            ("heat", _) if is_power(class) => Self::Heat,
            ("electricity" | "output", _) if is_power(class) => Self::Output(Product::Electricity),
            ("sinter" | "output", Class::Sintering)
            | ("pig-iron" | "output", Class::Ironmaking) => Self::Output(Product::OfProcess),
            ("output", _) => Self::Output(Product::Unnamed),
            ("crude-steel", Class::Steelworks) => Self::Output(Product::CrudeSteel),
            ("aluminium", Class::Potline) => Self::Output(Product::Aluminium),
            ("anodes", Class::Potline) => Self::Anodes,
            ("clinker", Class::Clinker) => Self::Output(Product::Clinker(clinker("portland"))),
            ("other-substitute", Class::Clinker) => Self::Substitute(format!("substitute/{item}")),
            ("other-material", Class::Steelworks) => Self::Material(format!("material/{item}")),
            _ => {
                let solid = match (class, item.strip_suffix("-clinker")) {
                    (Class::Clinker, Some(kind)) => {
                        known(clinker(kind)).map(Product::Clinker).map(Self::Output)
                    }
                    (Class::Clinker, None) => {
                        known(format!("substitute/{item}")).map(Self::Substitute)
                    }
                    (Class::Steelworks, _) => known(format!("material/{item}")).map(Self::Material),
                    _ => None,
                };
                return solid.or_else(|| Fuel::of(item, class, factors).map(Self::Fuel));
            }
        })
    }

    pub(super) fn dimension(&self) -> Dimension {
        match self {
            Self::Fuel(Fuel { is_gas: true, .. }) => Dimension::GasVolume,
            Self::Output(Product::Electricity) => Dimension::Electricity,
            Self::Heat => Dimension::Heat,
            Self::Hours => Dimension::Time,
            Self::Emissions => Dimension::Emissions,
            Self::Fuel(_)
            | Self::Material(_)
            | Self::Substitute(_)
            | Self::Anodes
            | Self::Output(_) => Dimension::Mass,
        }
    }
}

impl Fuel {
    fn of(item: &str, class: Class, factors: &Factors) -> Option<Self> {
        let (is_gas, is_coal) = (item.ends_with("-gas"), COALS.contains(&item));
        let (sector, oxidation) = match class {
            _ if is_power(class) => {
                let kinds = [(is_coal, "coal"), (is_gas, "gas"), (OILS.contains(&item), "oil")];
                let kind = kinds.iter().find(|(is_it, _)| *is_it).map_or(item, |(_, kind)| kind);
                ("power", Some(format!("oxidation/power/{kind}")))
            }
            _ if is_steel(class) => ("steel", None),
            Class::Clinker => ("cement", Some("oxidation/cement".to_owned())),
            _ => return None,
        };
        // The guideline for power has one default for all kinds of coal.
        let name = match class {
            Class::CoalUnconventional if is_coal => "unconventional-coal",
            _ if is_coal && is_power(class) => "coal",
            _ => item,
        };
        let [heat_value, carbon_per_gj] =
            ["heat-value", "carbon"].map(|of| format!("{of}/{sector}/{name}"));
        let mut fuels = ITEMS.iter().take_while(|(name, _)| *name != "electricity");
        let is_fuel = fuels.any(|(name, _)| *name == item) || factors.get(&carbon_per_gj).is_some();
        let allows_measured_carbon = is_power(class);
        is_fuel.then_some(Self {
            heat_value,
            carbon_per_gj,
            oxidation,
            is_gas,
            allows_measured_carbon,
        })
    }
}
