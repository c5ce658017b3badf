//! Collects the metrics of one scrape for the `prometheus` crate's encoder.

use prometheus::TextEncoder;
use prometheus::proto::{
    Bucket, Counter, Gauge, Histogram, LabelPair, Metric, MetricFamily, MetricType,
};

#[derive(Default)]
pub(super) struct Families(Vec<MetricFamily>);

impl Families {
    /// Begins a metric, to which the following samples belong.
    pub(super) fn about(&mut self, kind: MetricType, name: &str, help: &str) {
        let family = self.0.push_mut(MetricFamily::default());
        family.set_field_type(kind);
        family.set_name(format!("registry_{name}"));
        family.set_help(help.to_owned());
    }

    /// Adds a sample of a gauge or of a counter. The encoder reads the one that the metric's type names.
    pub(super) fn sample(&mut self, labels: &[(&str, &str)], value: f64) {
        let (mut gauge, mut counter) = (Gauge::default(), Counter::default());
        gauge.set_value(value);
        counter.set_value(value);
        let mut metric = Metric::from_gauge(gauge);
        metric.set_counter(counter);
        self.add(labels, metric);
    }

    /// Adds a metric with one unlabelled sample, in its base unit.
    pub(super) fn put(&mut self, kind: MetricType, name: &str, help: &str, value: f64) {
        self.about(kind, name, help);
        self.sample(&[], value);
    }

    /// Adds a histogram. Each bucket is an upper bound with its cumulative count.
    pub(super) fn histogram(
        &mut self,
        labels: &[(&str, &str)],
        buckets: impl Iterator<Item = (f64, u64)>,
        count: u64,
        sum: f64,
    ) {
        let buckets = buckets.map(|(bound, count)| {
            let mut bucket = Bucket::default();
            bucket.set_upper_bound(bound);
            bucket.set_cumulative_count(count);
            bucket
        });
        let (mut metric, mut histogram) = (Metric::default(), Histogram::default());
        histogram.set_bucket(buckets.collect());
        histogram.set_sample_count(count);
        histogram.set_sample_sum(sum);
        metric.set_histogram(histogram);
        self.add(labels, metric);
    }

    fn add(&mut self, labels: &[(&str, &str)], mut metric: Metric) {
        let labels = labels.iter().map(|&(name, value)| {
            let mut label = LabelPair::default();
            label.set_name(name.to_owned());
            label.set_value(value.to_owned());
            label
        });
        metric.set_label(labels.collect());
        self.0.last_mut().expect("`about` was called").mut_metric().push(metric);
    }

    pub(super) fn encode(mut self) -> String {
        self.0.retain(|family| !family.get_metric().is_empty());
        TextEncoder.encode_to_string(&self.0).expect("each metric has a name and a sample")
    }
}
