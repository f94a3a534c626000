using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace PeerPigeon.Hub;

/// <summary>
/// Says who may use the hub of a host. Clients send <c>Authorization: Bearer</c>; browsers, which cannot, have <c>access_token</c> in the hub's URL,
/// and no log gets to see it. Of several calls the last one counts.
/// </summary>
public static class HubAdmissionExtensions
{
    /// <summary>Characters that a shared token has at least.</summary>
    public const int MinTokenLength = 16;

    /// <summary>Only whoever has a token may use the hub.</summary>
    /// <param name="services">The host's.</param>
    /// <param name="tokens">
    /// One, or several while clients change from one to the next: <see cref="MinTokenLength"/> characters of ASCII or more each, without blanks.
    /// </param>
    /// <exception cref="ArgumentException">A token is too short, fits in no header, or there is none.</exception>
    public static IServiceCollection AddPeerPigeonHubTokens(this IServiceCollection services, params IReadOnlyList<string> tokens)
    {
        ArgumentNullException.ThrowIfNull(tokens);
        SharedTokenAdmission admission = new(tokens);
        return services.AddAdmission(_ => admission);
    }

    /// <summary>Only whom the host's own authorization lets in may use the hub. JWT bearer, for example, is a handler that the host adds.</summary>
    /// <param name="services">The host's.</param>
    /// <param name="policy">The name of the policy for connections. Its resource is the <see cref="HubVisitor"/>.</param>
    /// <param name="networkPolicy">The name of the one for networks. Its resource is a <see cref="HubNetworkVisit"/>. Null: each is open.</param>
    public static IServiceCollection AddPeerPigeonHubPolicy(this IServiceCollection services, string policy, string? networkPolicy = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(policy);
        return services.AddAuthorization().AddAdmission(provider => new PolicyAdmission(provider, policy, networkPolicy));
    }

    /// <summary>Your own code says who may use the hub.</summary>
    /// <typeparam name="TAdmission">It; one instance serves the host.</typeparam>
    public static IServiceCollection AddPeerPigeonHubAdmission<TAdmission>(this IServiceCollection services)
        where TAdmission : class, IHubAdmission
    {
        services.TryAddSingleton<TAdmission>();
        return services.AddAdmission(static provider => provider.GetRequiredService<TAdmission>());
    }

    private static IServiceCollection AddAdmission(this IServiceCollection services, Func<IServiceProvider, IHubAdmission> create) =>
        services.AddSingleton(create);
}
