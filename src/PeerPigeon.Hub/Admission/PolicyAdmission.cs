using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// An admission check that delegates to the host's ASP.NET Core authentication and authorization, such as JWT bearer or certificates.
/// </summary>
/// <param name="policy">The name of the policy for connecting.</param>
/// <param name="networkPolicy">The name of the policy for entering a network; null if all networks are open.</param>
internal sealed class PolicyAdmission(IServiceProvider services, string policy, string? networkPolicy) : IHubAdmission
{
    private const string Description = "error_description=\"";

    private readonly IPolicyEvaluator _evaluator = services.GetRequiredService<IPolicyEvaluator>();
    private readonly IAuthorizationPolicyProvider _policies = services.GetRequiredService<IAuthorizationPolicyProvider>();

    public async ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop)
    {
        AuthorizationPolicy wanted = await _policies.GetPolicyAsync(policy) ?? throw new InvalidOperationException(
            $"the authorization policy '{policy}' of the hub is not registered; add it with AddAuthorizationBuilder().AddPolicy(\"{policy}\", …)");
        AuthenticateResult caller = await _evaluator.AuthenticateAsync(wanted, http);
        PolicyAuthorizationResult result = await _evaluator.AuthorizeAsync(wanted, caller, http, visitor);
        if (result.Succeeded)
            return caller.Properties?.ExpiresUtc is { } end ? HubVerdict.AdmittedUntil(end) : HubVerdict.Admitted;
        if (result.Forbidden)
            return HubVerdict.Forbidden(Reason(result.AuthorizationFailure) ?? $"the hub's policy '{policy}' denies access");

        // The handlers set WWW-Authenticate, and some add an error description to it.
        foreach (string? scheme in wanted.AuthenticationSchemes.DefaultIfEmpty())
            await http.ChallengeAsync(scheme);
        return HubVerdict.Unknown(Described(http.Response.Headers.WWWAuthenticate.ToString()) ?? "this hub requires authentication; send a token");
    }

    public async ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop)
    {
        if (networkPolicy is null)
            return HubVerdict.Admitted;
        await using AsyncServiceScope scope = services.CreateAsyncScope();
        AuthorizationResult result = await scope.ServiceProvider.GetRequiredService<IAuthorizationService>()
            .AuthorizeAsync(visitor.User, new HubNetworkVisit(visitor, network), networkPolicy);
        return result.Succeeded
            ? HubVerdict.Admitted
            : HubVerdict.Forbidden(Reason(result.Failure) ?? $"the hub's policy '{networkPolicy}' denies access to this network");
    }

    private static string? Reason(AuthorizationFailure? failure) =>
        failure?.FailureReasons.Select(static reason => reason.Message).ToArray() is [_, ..] reasons ? string.Join("; ", reasons) : null;

    // RFC 6750 §3.
    private static string? Described(string challenge)
    {
        int start = challenge.IndexOf(Description, StringComparison.Ordinal) + Description.Length;
        int end = start < Description.Length ? -1 : challenge.IndexOf('"', start);
        return end > start ? challenge[start..end] : null;
    }
}
