using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace PeerPigeon.Hub;

/// <summary>
/// Configures which clients may use a host's hub. Clients send <c>Authorization: Bearer</c>. Browsers cannot set that header and put
/// <c>access_token</c> in the hub's URL, from which it is removed before logging. If several of these methods are called, the last call wins.
/// </summary>
public static class HubAdmissionExtensions
{
    /// <summary>The minimum length of a shared token, in characters.</summary>
    public const int MinTokenLength = 16;

    /// <summary>Admits only clients that present one of the shared tokens.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="tokens">
    /// One token, or several during a rotation. Each has at least <see cref="MinTokenLength"/> ASCII characters and no spaces.
    /// </param>
    /// <exception cref="ArgumentException">No token is given, or a token is too short or not valid in an HTTP header.</exception>
    public static IServiceCollection AddPeerPigeonHubTokens(this IServiceCollection services, params IReadOnlyList<string> tokens)
    {
        ArgumentNullException.ThrowIfNull(tokens);
        SharedTokenAdmission admission = new(tokens);
        return services.AddAdmission(_ => admission);
    }

    /// <summary>
    /// Admits only clients that satisfy an authorization policy of the host. The host adds the authentication handler, such as JWT bearer.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="policy">The name of the policy for connections. Its resource is the <see cref="HubVisitor"/>.</param>
    /// <param name="networkPolicy">The name of the policy for entering a network. Its resource is a <see cref="HubNetworkVisit"/>. If null, all
    /// networks are open.</param>
    public static IServiceCollection AddPeerPigeonHubPolicy(this IServiceCollection services, string policy, string? networkPolicy = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(policy);
        return services.AddAuthorization().AddAdmission(provider => new PolicyAdmission(provider, policy, networkPolicy));
    }

    /// <summary>Registers a custom admission check that decides which clients may use the hub.</summary>
    /// <typeparam name="TAdmission">The implementation, which is registered as a singleton.</typeparam>
    public static IServiceCollection AddPeerPigeonHubAdmission<TAdmission>(this IServiceCollection services)
        where TAdmission : class, IHubAdmission
    {
        services.TryAddSingleton<TAdmission>();
        return services.AddAdmission(static provider => provider.GetRequiredService<TAdmission>());
    }

    private static IServiceCollection AddAdmission(this IServiceCollection services, Func<IServiceProvider, IHubAdmission> create) =>
        services.AddSingleton(create);
}
