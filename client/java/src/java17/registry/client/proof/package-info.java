/**
 * Offline verification of proof certificates. Start with {@link
 * registry.client.proof.ProofCertificate#verify}. This package uses no network and no clock.
 */
package registry.client.proof;
