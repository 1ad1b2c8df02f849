using System.Text.Json;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

public sealed class SettingsFormTests
{
    private static readonly SubscriptionView View =
        new("customer-1", 1, "https://example.com/hook", true, true, 1, Phase.Idle, 0, 0, 0, null, null, "127.0.0.1:4053")
        {
            HeadersSet = ["X-Api-Key", "X-Old"],
            Transformation = "user",
            ContactEmail = "webhooks@example.com",
        };

    [Fact]
    public void Only_edited_fields_are_changed()
    {
        var form = new SettingsForm(View) { CallbackUrl = $" {View.CallbackUrl} " };
        form.Headers.Add(new SecretInput("", isSet: false));
        Assert.Equal((SettingsChange.None, (CommandRejected?)null), (form.Change, form.Problem));

        form.Selection.InputOf("lesson.completed").Transformation = "";
        form.Authorization.Value = "Bearer new";
        form.Headers[1].IsRemoved = true;
        (form.Headers[2].Name, form.Headers[2].Value) = (" X-New ", "value");
        var expected = SettingsChange.None with
        {
            Transformation = "",
            Authorization = new Secret("Bearer new"),
            Headers = HeaderCollection.None.With("X-Old", null).With("X-New", new Secret("value")),
        };
        Assert.Equal((expected, null), (form.Change, form.Problem));

        var again = Reload(form, View);
        again.Authorization.Value = "Bearer new";
        again.Headers[2].Value = "value";
        Assert.Equal(expected, again.Change);
    }

    [Fact]
    public void Each_types_transformation_is_saved_also_from_a_draft()
    {
        var view = View with { EventTypes = ["course.completed", "lesson.completed"] };
        var form = new SettingsForm(view);
        Assert.Equal(SettingsChange.None, form.Change);

        form.Selection.InputOf("lesson.completed").Transformation = "lesson";
        form.Selection.InputOf("course.completed").Transformation = "data";

        var saved = view.Selection.After(Reload(form, view).Change);
        Assert.Equal(("lesson", "data"), (saved.For(null).Transformation, saved.For("course.completed").Transformation));
    }

    [Fact]
    public void OAuth_and_a_static_Authorization_header_are_mutually_exclusive()
    {
        var form = new SettingsForm(View);
        form.OAuth.IsUsed = true;
        (form.OAuth.TokenUrl, form.OAuth.ClientId, form.OAuth.ClientSecret.Value) = ("https://login.example.com/token", "client-1", "hush");
        var client = OAuthChange.None with { TokenUrl = "https://login.example.com/token", ClientId = "client-1", ClientSecret = new Secret("hush") };
        Assert.Equal(SettingsChange.None with { OAuth = client }, form.Change);
        var again = Reload(form, View);
        again.OAuth.ClientSecret.Value = "hush";
        Assert.Equal(form.Change, again.Change);

        form = new SettingsForm(View with { AuthorizationSet = false, OAuth = new OAuthView("https://login.example.com/token", "client-1", "events") });
        Assert.Equal(SettingsChange.None, form.Change);
        form.OAuth.Scope = "";
        Assert.Equal(SettingsChange.None with { OAuth = OAuthChange.None with { Scope = "" } }, form.Change);
        form.OAuth.IsUsed = false;
        Assert.Equal(SettingsChange.None with { OAuth = (OAuthChange?)null }, form.Change);
    }

    [Fact]
    public void The_audience_is_sent_only_if_edited_and_survives_a_draft()
    {
        var view = View with { OAuth = new OAuthView("https://login.example.com/token", "client-1", null) { Audience = "https://api.example.com" } };
        var form = new SettingsForm(view);
        Assert.Equal(SettingsChange.None, form.Change);

        form.OAuth.Audience = "results";
        var restored = Reload(form, view);
        Assert.Equal(SettingsChange.None with { OAuth = OAuthChange.None with { Audience = "results" } }, restored.Change);
    }

    [Theory]
    [InlineData("Authorization", true)]
    [InlineData("X-Api-Key", false)]
    [InlineData("", false)]
    [InlineData(SecretInput.ClientSecret, false)]
    public void Only_the_Authorization_field_warns_about_a_name_and_password(string name, bool warns) =>
        Assert.Equal(warns, new SecretInput(name, isSet: false) { Value = "webhook:hush" }.Warning is not null);

    [Theory]
    [InlineData("authorization")]
    [InlineData("headers")]
    [InlineData("oauth.client_secret")]
    public void A_draft_omits_a_secret_and_cannot_be_saved_until_it_is_entered_again_or_kept(string field)
    {
        var oauth = new OAuthView("https://login.example.com/token", "client-1", null);
        var view = field == "oauth.client_secret" ? View with { OAuth = oauth } : View;
        var form = new SettingsForm(view);
        SecretOf(form).Value = "half-a-tok";
        Assert.DoesNotContain("half", JsonSerializer.Serialize(form.Draft), StringComparison.Ordinal);

        var entered = Reload(form, view);
        var kept = Reload(entered, view);
        Assert.Equal((field, field), (entered.Problem?.Field, kept.Problem?.Field));
        SecretOf(entered).Value = "whole";
        SecretOf(kept).IsOmitted = false;
        Assert.Equal((null, null, SettingsChange.None), (entered.Problem, kept.Problem, kept.Change));

        SecretInput SecretOf(SettingsForm owner) => field switch
        {
            "authorization" => owner.Authorization,
            "headers" => owner.Headers[0],
            _ => owner.OAuth.ClientSecret,
        };
    }

    [Fact]
    public void A_restored_URL_gets_no_stored_secret_without_a_decision()
    {
        var form = Reload(new SettingsForm(View) { CallbackUrl = "https://example.com/new" }, View);
        Assert.All(form.Headers.Append(form.Authorization), secret => Assert.NotNull(secret.Problem));
    }

    [Fact]
    public void An_upload_that_a_draft_lacks_prevents_saving_until_it_is_dismissed()
    {
        var form = new SettingsForm(View);
        form.ClientCertificate.UploadsInFlight++;
        var again = Reload(form, View);
        Assert.Equal("client_certificate", again.Problem?.Field);
        again.ClientCertificate.Clear();
        Assert.Null(again.Problem);
    }

    [Fact]
    public void Restoring_a_draft_keeps_another_users_changes()
    {
        var form = new SettingsForm(View) { ContactEmail = "new@example.com" };
        var again = new SettingsForm(View with
        {
            CallbackUrl = "https://example.com/moved",
            MaxInFlight = 4,
            Transformation = null,
            OAuth = new OAuthView("https://login.example.com/token", "client-1", null)
        });
        again.Restore(JsonSerializer.Deserialize<SettingsDraft>(JsonSerializer.Serialize(form.Draft))!);
        Assert.Equal(SettingsChange.None with { ContactEmail = "new@example.com" }, again.Change);
    }

    [Theory]
    [InlineData("", "value", "a name")]
    [InlineData("X-New", " ", "value for X-New")]
    [InlineData("x-api-key", "value", "twice")]
    public void An_incomplete_or_duplicate_header_is_a_validation_error(string name, string value, string problem)
    {
        var form = new SettingsForm(View);
        form.Headers.Add(new SecretInput(name, isSet: false) { Value = value });
        Assert.Contains(problem, form.Problem?.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Bearer abc", null)]
    [InlineData(" Bearer abc\r\n", null)]
    [InlineData("\"Bearer abc\"", "quotes")]
    [InlineData("Authorization: Bearer abc", "header's name")]
    [InlineData("Bearer a\u200Bbc", "U+200B")]
    public void Paste_mistakes_in_a_secret_are_reported(string pasted, string? remark)
    {
        var said = new SecretInput("Authorization", isSet: false) { Value = pasted }.Warning;
        Assert.Equal(remark is null, said is null);
        Assert.Contains(remark ?? "", said ?? "", StringComparison.Ordinal);
    }

    private static SettingsForm Reload(SettingsForm form, SubscriptionView view)
    {
        var restored = new SettingsForm(view);
        restored.Restore(JsonSerializer.Deserialize<SettingsDraft>(JsonSerializer.Serialize(form.Draft))!);
        return restored;
    }
}
