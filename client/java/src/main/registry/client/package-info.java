/**
 * A client for the carbon registry. Start with {@link registry.client.RegistryClient}.
 *
 * <p>The requests and responses are the generated messages in the package {@code registry.v1}.
 */
package registry.client;
