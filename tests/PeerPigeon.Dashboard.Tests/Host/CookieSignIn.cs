using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>An application's own sign-in page, with a short-lived cookie that names the user's tenant, and the policy "staff".</summary>
internal sealed class CookieSignIn : IStartupFilter
{
    public static void AddTo(WebApplicationBuilder builder)
    {
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        builder.Services.AddAuthentication().AddCookie(cookie =>
        {
            cookie.LoginPath = "/sign-in";
            cookie.ExpireTimeSpan = TimeSpan.FromSeconds(15);
            cookie.SlidingExpiration = false;
        });
        builder.Services.AddAuthorizationBuilder().AddPolicy("staff", policy => policy.RequireAuthenticatedUser());
        builder.Services.AddSingleton<IStartupFilter, CookieSignIn>();
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.MapWhen(http => http.Request.Path == "/sign-in", page => page.Run(ServeAsync));
        next(app);
    };

    private static Task ServeAsync(HttpContext http)
    {
        if (HttpMethods.IsPost(http.Request.Method))
        {
            Claim tenant = new("tenant", http.Request.Form["tenant"].ToString());
            return http.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([tenant], CookieAuthenticationDefaults.AuthenticationScheme)));
        }

        http.Response.ContentType = "text/html";
        return http.Response.WriteAsync("""<form method="post"><label>Tenant <input name="tenant"></label><button>Sign in</button></form>""");
    }
}
